// The expressions here also seed the fuzzer.

#include <gmock/gmock.h>

#include "tests/projections/cel/testing.h"

namespace projections::cel {
namespace {

void ExpectTrue(std::initializer_list<const char*> sources) {
  for (const char* source : sources) {
    EXPECT_EQ(cel_test::Result(source), "true") << source;
  }
}

void ExpectErrors(std::initializer_list<const char*> sources) {
  for (const char* source : sources) {
    EXPECT_THAT(cel_test::Result(source), testing::StartsWith("error at byte")) << source;
  }
}

TEST(CelLibraryTest, NullHasNoMembersAndFallbacksAreLazy) {
  ExpectTrue({
      "{'quota': null}.?quota.?remaining.orValue(0) == 0 && !has({'a': null}.a.b)",
      "optional.of(1).orValue(1 / 0) == 1 && optional.of(1).or(v.x).value() == 1",
      "optional.of(1).optMap(x, x + 1).optFlatMap(x, [x][?0]).value() == 2",
      "optional.unwrap([optional.of(1), optional.none()]) == [1]",
  });
  ExpectErrors({"optional.of(1).optFlatMap(x, x)"});
}

TEST(CelLibraryTest, BytesTypesAndKeys) {
  ExpectTrue({
      "size(b'\\xff' + br'\\n') == 3 && string(bytes('a')) == 'a'",
      "type(1) == int && type(duration('1s')) == google.protobuf.Duration",
      "{true: 'a', 1: 'b', '1': 'c'}[1.0] == 'b' && {1: 2} == {1u: 2} && {'a-b': 1}.`a-b` == 1",
      "{-1: 0}.map(k, k) == [-1]",
  });
  ExpectErrors({"{1: 0, 1u: 0}", "{1.5: 0}", "toJson({1: 2})", "string(b'\\xff')"});
}

TEST(CelLibraryTest, Times) {
  ExpectTrue({
      ("string(timestamp('2024-02-28T23:00:00.5-01:00') + duration('1h')) == "
       "'2024-02-29T00:00:00.5-01:00'"),
      "timestamp('2024-07-01T00:00:00Z').getHours('Europe/Berlin') == 2",
      "timestamp('1970-01-01T05:45:00+05:45') == timestamp(0)",
      "string(timestamp(0)) == '1970-01-01T00:00:00Z'",
      "timestamp(0).getDayOfWeek('-00:30') == 3 && string(duration('1m0.5s')) == '60.5s'",
      "duration('1\\u00b5s') == duration('1000ns') && duration('1.5h').getMinutes() == 90",
  });
  ExpectErrors({"timestamp('2023-02-29T00:00:00Z')", "duration('1d')", "duration('inf')",
                "timestamp(0) + timestamp(0)"});
}

TEST(CelLibraryTest, AZoneIsNotAPath) {
  ExpectTrue({
      "timestamp(0).getHours('Asia/Tokyo') == 9",
  });
  ExpectErrors(
      {"timestamp(0).getHours('Asia/../Asia/Tokyo')", "timestamp(0).getHours('Asia/Nowhere')"});
}

TEST(CelLibraryTest, Strings) {
  ExpectTrue({
      "'a\\u00e9b'.charAt(2) == 'b' && 'a'.charAt(1) == '' && '\\u00e9ab'.substring(1, 2) == 'a'",
      "'\\u00e9abab'.indexOf('ab', 2) == 3 && '\\u00e9abab'.lastIndexOf('ab', 2) == 1",
      "'ab'.lastIndexOf('') == 2 && 'ab'.indexOf('c') == -1",
      "'ab'.indexOf('b', 3) == -1 && 'ab'.lastIndexOf('b', 2) == -1 && ''.indexOf('', 1) == 1",
      "'%s'.format([{'k': [b'a', duration('1s')]}]) == '{\"k\":[b\"a\", duration(\"1s\")]}'",
      "'aaa'.replace('a', 'b', 2) == 'bba' && 'a\\u00e9'.replace('', '-') == '-a-\\u00e9-'",
      "'a,b,'.split(',') == ['a', 'b', ''] && 'a,b,c'.split(',', 2) == ['a', 'b,c']",
      "''.split(',') == [''] && 'ab'.split('') == ['a', 'b'] && 'a'.split(',', 0) == []",
      "['', 'b'].join('-') == '-b' && '\\u00a0 a b\\n'.trim().upperAscii() == 'A B'",
      "'A\\u00e9'.reverse().lowerAscii() == '\\u00e9a' && strings.quote('\\n') == r'\"\\n\"'",
      "'%s %d%% %.1f %X %b'.format([[1, null], 2, 0.26, 'z', 5]) == '[1, null] 2% 0.3 7A 101'",
      "'a12b3'.find('[0-9]+') == '12' && 'a12b3'.findAll('[0-9]', 2) == ['1', '2']",
      "'ba\\u00e9'.findAll('a*') == ['', 'a', ''] && 'a'.find('b') == ''",
      "'\\u00e9'.matches(r'^[\\p{L}\\p{N}]{1,63}$')",
  });
  ExpectErrors({"'a'.substring(2)", "'a'.charAt(-1)", "'%s'.format([])", "'%'.format([1])",
                "'%.999999999f'.format([1.0])", "[1].join()"});
}

TEST(CelLibraryTest, ListsSetsAndTwoVariables) {
  ExpectTrue({
      "[2, 1, 2].distinct().sort() == [1, 2] && ![2, 1].isSorted() && [1, 2].sum() == 3",
      "[2, 1].min() == 1 && [1, 2].max() == 2 && [1, 1].lastIndexOf(1) == 1",
      "[lists.range(3), [[4]]].flatten().slice(2, 4).reverse() == [[4], 2]",
      "sets.contains([1, 2], [2.0])",
      "sets.equivalent([1, 1], [1u]) && !sets.intersects([1], [2])",
      "[1, 2].all(i, x, x == i + 1) && {'a': 1}.existsOne(k, x, k == 'a' && x == 1)",
      "[5, 6].transformList(i, x, i > 0, x) == [6] && [5].transformMap(i, x, x) == {0: 5}",
      "{'a': 1}.transformMapEntry(k, x, {x: k}) == {1: 'a'}",
  });
  ExpectErrors({"[].min()", "[1, 'a'].sort()", "['a'].sum()", "[1].slice(0, 2)"});
}

TEST(CelLibraryTest, Urls) {
  ExpectTrue({
      "isURL('/a')",
      "!isURL('a/b') && !isURL('https://a b') && !isURL('https://a:b') && !isURL('')",
      "url('HTTPS://u:p@[::1]:80/').getHost() == '[::1]:80'",
      "isURL('//a b') && !isURL('x://[a]') && !isURL('x://[1.2.3.4]') && isURL('x://[::1%25a]')",
      "url('X://a/b c') == url('x://a/b%20c') && url('x://u@a') != url('x://a')",
      "url('x:a') != url('x:b') && url('/#a') != url('/#b')",
      "url('HTTP://a').getScheme() == 'http'",
      "url('x://[::1]').getHostname() == '::1' && url('x://a:8').getPort() == '8'",
      "url('/a b?k=1&k=%32+&j#f').getQuery() == {'k': ['1', '2 '], 'j': ['']}",
      "url('/a b').getEscapedPath() == '/a%20b' && url('/a').getQuery() == {}",
  });
  ExpectErrors({"url('/%z')", "url('/?a#%z')"});
}

TEST(CelLibraryTest, Networks) {
  ExpectTrue({
      "isIP('::1') && !isIP('01.2.3.4') && !isIP('::ffff:1.2.3.4') && !isIP('fe80::1%eth0')",
      "ip('::1').isLoopback() && ip('10.0.0.1').isGlobalUnicast() && ip('::').isUnspecified()",
      "ip('fe80::1').isLinkLocalUnicast() && ip('224.0.0.1').isLinkLocalMulticast()",
      "['2001:DB8::1'].all(ip, !ip.isCanonical(ip)) && ip.isCanonical('::1:2')",
      "string(cidr('10.255.0.1/9').masked()) == '10.128.0.0/9' && cidr('::/0').ip().family() == 6",
      "cidr('10.0.0.0/8').containsIP('10.1.2.3') && !cidr('::/0').containsIP(ip('10.1.2.3'))",
      "!cidr('10.0.0.0/8').containsCIDR('10.0.0.0/7') && cidr('::/64').prefixLength() == 64",
  });
  ExpectErrors({"cidr('10.0.0.0/33')", "cidr('10.0.0.0')"});
}

TEST(CelLibraryTest, QuantitiesVersionsAndFormats) {
  ExpectTrue({
      "quantity('1.5Gi') == quantity('1536Mi') && quantity('1G').isLessThan(quantity('1Gi'))",
      "quantity('1e3').add(1).sub(quantity('2k')).asInteger() == -999 && !isQuantity('1GB')",
      "quantity('0.1n') == quantity('1n') && quantity('-500m').asApproximateFloat() == -0.5",
      "semver('1.0.0-rc.2').isLessThan(semver('1.0.0-rc.10')) && !isSemver('v1.0.0')",
      "semver('1.0.0').compareTo(semver('1.0.0-a')) == 1 && semver('v1.02', true).minor() == 2",
      "semver('1.0.0-a').isGreaterThan(semver('1.0.0-9')) && semver('1.0.0+a') == semver('1.0.0')",
      "quantity('Ki') == quantity('0') && !isQuantity('') && format.byte().validate('').hasValue()",
      "!format.dns1123LabelPrefix().validate('a.-').hasValue()",
      "!format.datetime().validate('2024-01-01t01:00:00z').hasValue()",
      "format.dns1123Label().validate('a.b').hasValue() && !format.named('x').hasValue()",
      "!format.named('qualifiedName').value().validate('a.io/B_c').hasValue()",
  });
  ExpectErrors({"quantity('1m').asInteger()", "quantity('1e99')"});
}

TEST(CelLibraryTest, TheFormatsOfSchemasAreParsed) {
  EXPECT_EQ(ParseBase64("aGFsbw==")->bytes(), "halo");
  EXPECT_EQ(ParseBase64("Zh==")->bytes(), "f");
  for (const char* bad : {"a===", "Zg", "Zg  ", "Zg..", "Z=g=", "-_8="}) {
    EXPECT_FALSE(ParseBase64(bad).ok()) << bad;
  }
  EXPECT_EQ(ParseDate("1970-01-02")->timestamp(), absl::FromUnixSeconds(86400));
}

}  // namespace
}  // namespace projections::cel

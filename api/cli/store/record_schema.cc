#include "api/cli/store/record_schema.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <filesystem>
#include <vector>

#include <flatbuffers/idl.h>
#include <flatbuffers/reflection.h>

#include "api/common/text_file.h"
#include "engine/base/bytes.h"
#include "engine/base/json/text.h"
#include "engine/base/sha256.h"
#include "engine/base/status_macros.h"
#include "engine/base/text.h"

namespace api::cli {
namespace {

// Offsets may share their targets, so a small record can stand for any amount of text.
constexpr std::size_t kMaxRecordJsonBytes = std::size_t{64} << 20;

const reflection::Schema& ReflectionIn(const engine::Payload& binary) {
  return *reflection::GetSchema(binary.view().data());
}

// Verifies a record against its schema while it prints it. flatbuffers::Verify and GenerateText
// would be shorter, but both trust the tags of unions, and crash on some wrong ones.
//
// A function returns false for bytes that do not verify. `at` is an offset into the record.
class RecordWalk {
 public:
  // REQUIRES: `record` is aligned as a Payload is.
  RecordWalk(const reflection::Schema& schema, std::string_view record)
      : schema_(schema),
        bytes_(reinterpret_cast<const std::uint8_t*>(record.data())),
        verifier_(bytes_, record.size()) {}

  bool Root(const reflection::Object& table) {
    std::size_t at = 0;
    return Follow(0, at) && Table(table, at);
  }
  RecordSchema::Decoded Take() { return {std::move(json_), std::move(loss_)}; }
  // It is empty unless Root has failed at a member of a union that the schema lacks.
  const std::string& unknown_member() const { return unknown_member_; }
  bool is_too_long() const { return json_.size() > kMaxRecordJsonBytes; }

 private:
  using Field = reflection::Field;

  const reflection::Object& ObjectAt(int index) const {
    return *schema_.objects()->Get(static_cast<unsigned>(index));
  }

  const reflection::EnumVal* FindEnumerator(int index, std::int64_t value) const {
    for (const auto* one : *schema_.enums()->Get(static_cast<unsigned>(index))->values()) {
      if (one->value() == value) {
        return one;
      }
    }
    return nullptr;
  }

  // Returns the bytes that a value takes in its table, struct or vector.
  std::size_t SizeOf(reflection::BaseType type, int index) const {
    return type == reflection::Obj && ObjectAt(index).is_struct()
               ? static_cast<std::size_t>(ObjectAt(index).bytesize())
               : flatbuffers::GetTypeSize(type);
  }

  static std::vector<const Field*> FieldsInOrder(const reflection::Object& object) {
    std::vector<const Field*> fields(object.fields()->begin(), object.fields()->end());
    std::erase_if(fields, [](const Field* field) { return field->deprecated(); });
    std::ranges::sort(fields, {}, &Field::id);
    return fields;
  }

  bool Follow(std::size_t at, std::size_t& target) const {
    target = at + verifier_.VerifyOffset(at);
    return target != at;
  }

  void Separate() {
    if (json_.back() != '{' && json_.back() != '[') {
      json_ += ',';
    }
  }

  void Name(const Field& field) {
    Separate();
    engine::AppendJsonString(field.name()->string_view(), json_);
    json_ += ':';
  }

  void Integer(reflection::BaseType type, int index, std::int64_t value) {
    if (const auto* named = index < 0 ? nullptr : FindEnumerator(index, value)) {
      engine::AppendJsonString(named->name()->string_view(), json_);
    } else if (type == reflection::Bool) {
      json_ += value != 0 ? "true" : "false";
    } else {
      json_ += type == reflection::ULong ? std::to_string(static_cast<std::uint64_t>(value))
                                         : std::to_string(value);
    }
  }

  // JSON has no numbers for `nan` and `inf`, so they become texts.
  void Real(reflection::BaseType type, double value) {
    std::array<char, 32> digits{};
    char* const last = digits.data() + digits.size();
    const auto printed = type == reflection::Float
                             ? std::to_chars(digits.data(), last, static_cast<float>(value))
                             : std::to_chars(digits.data(), last, value);
    const char* quote = std::isfinite(value) ? "" : "\"";
    json_.append(quote).append(digits.data(), printed.ptr).append(quote);
  }

  bool Scalar(reflection::BaseType type, int index, std::size_t at) {
    const std::size_t size = flatbuffers::GetTypeSize(type);
    if (at % size != 0 || !verifier_.Verify(at, size)) {
      return false;
    }
    if (flatbuffers::IsFloat(type)) {
      Real(type, flatbuffers::GetAnyValueF(type, bytes_ + at));
    } else {
      Integer(type, index, flatbuffers::GetAnyValueI(type, bytes_ + at));
    }
    return true;
  }

  bool Text(std::size_t at) {
    const auto* text = reinterpret_cast<const flatbuffers::String*>(bytes_ + at);
    if (!verifier_.VerifyString(text)) {
      return false;
    }
    if (!engine::IsUtf8(text->string_view())) {
      loss_ = "the record has a string that is not UTF-8";
    }
    engine::AppendJsonString(text->string_view(), json_);
    return true;
  }

  // NOLINTBEGIN(misc-no-recursion): The verifier bounds the depth of tables.
  bool Value(reflection::BaseType type, int index, std::size_t at) {
    if (is_too_long()) {
      return false;
    }
    if (flatbuffers::IsScalar(type)) {
      return Scalar(type, index, at);
    }
    if (type == reflection::Obj && ObjectAt(index).is_struct()) {
      return Struct(ObjectAt(index), at);
    }
    std::size_t target = 0;
    return Follow(at, target) && Target(type, index, target);
  }

  // Prints what an offset leads to. Only a union has a struct there.
  bool Target(reflection::BaseType type, int index, std::size_t at) {
    if (type != reflection::Obj) {
      return type == reflection::String && Text(at);
    }
    return ObjectAt(index).is_struct() ? Struct(ObjectAt(index), at) : Table(ObjectAt(index), at);
  }

  // A null in place of an unknown member would look like a record without content.
  bool Member(int index, std::uint8_t tag, std::size_t at) {
    if (tag == 0) {
      json_ += "null";
      return true;
    }
    const reflection::EnumVal* member = FindEnumerator(index, tag);
    if (member == nullptr) {
      unknown_member_ = "member " + std::to_string(tag) + " of the union " +
                        schema_.enums()->Get(static_cast<unsigned>(index))->name()->str();
      return false;
    }
    std::size_t target = 0;
    return !is_too_long() && Follow(at, target) &&
           Target(member->union_type()->base_type(), member->union_type()->index(), target);
  }

  // `tags` has one byte for each element of a vector of unions.
  bool List(const reflection::Type& type, std::size_t at, std::size_t count, std::size_t tags = 0) {
    json_ += '[';
    const std::size_t size = SizeOf(type.element(), type.index());
    for (std::size_t i = 0; i < count; ++i) {
      Separate();
      if (!(type.element() == reflection::Union
                ? Member(type.index(), bytes_[tags + i], at + i * size)
                : Value(type.element(), type.index(), at + i * size))) {
        return false;
      }
    }
    json_ += ']';
    return true;
  }

  bool FindElements(std::size_t at, std::size_t size, std::size_t& first,
                    std::size_t& count) const {
    if (!Follow(at, first) || !verifier_.VerifyVectorOrString(bytes_ + first, size)) {
      return false;
    }
    count = flatbuffers::ReadScalar<flatbuffers::uoffset_t>(bytes_ + first);
    first += sizeof(flatbuffers::uoffset_t);
    return true;
  }

  // `tag_at` is where the field before lies, which has a union's tags. It is 0 if that is absent.
  bool FieldValue(const reflection::Type& type, std::size_t at, std::size_t tag_at) {
    if (type.base_type() == reflection::Union) {
      return verifier_.Verify(tag_at, 1) &&
             Member(type.index(), tag_at == 0 ? 0 : bytes_[tag_at], at);
    }
    if (type.base_type() == reflection::Array) {
      return List(type, at, type.fixed_length());
    }
    if (type.base_type() != reflection::Vector) {
      return Value(type.base_type(), type.index(), at);
    }
    std::size_t first = 0;
    std::size_t count = 0;
    std::size_t tags = 0;
    std::size_t tag_count = 0;
    return FindElements(at, SizeOf(type.element(), type.index()), first, count) &&
           (type.element() != reflection::Union ||
            (tag_at != 0 && FindElements(tag_at, 1, tags, tag_count) && tag_count == count)) &&
           List(type, first, count, tags);
  }

  bool Struct(const reflection::Object& object, std::size_t at) {
    json_ += '{';
    for (const Field* field : FieldsInOrder(object)) {
      Name(*field);
      if (!FieldValue(*field->type(), at + field->offset(), 0)) {
        return false;
      }
    }
    json_ += '}';
    return true;
  }

  bool Table(const reflection::Object& object, std::size_t at) {
    const auto* table = reinterpret_cast<const flatbuffers::Table*>(bytes_ + at);
    if (!table->VerifyTableStart(verifier_)) {
      return false;
    }
    const auto place_of = [&](std::size_t slot) -> std::size_t {
      const auto offset = table->GetOptionalFieldOffset(static_cast<flatbuffers::voffset_t>(slot));
      return offset == 0 ? 0 : at + offset;
    };
    json_ += '{';
    for (const Field* field : FieldsInOrder(object)) {
      if (const std::size_t place = place_of(field->offset()); place != 0) {
        Name(*field);
        if (!FieldValue(*field->type(), place,
                        place_of(field->offset() - sizeof(flatbuffers::voffset_t)))) {
          return false;
        }
      } else if (field->required()) {
        return false;
      } else {
        Default(*field);
      }
    }
    json_ += '}';
    NoteUnknownFields(object, *table);
    return verifier_.EndTable();
  }
  // NOLINTEND(misc-no-recursion)

  // The ids of a table's fields have no gaps, and a deprecated field keeps its id.
  void NoteUnknownFields(const reflection::Object& object, const flatbuffers::Table& table) {
    using flatbuffers::voffset_t;
    const std::size_t end = flatbuffers::ReadScalar<voffset_t>(table.GetVTable());
    const auto known = static_cast<voffset_t>(object.fields()->size());
    for (std::size_t slot = flatbuffers::FieldIndexToOffset(known); slot < end && loss_.empty();
         slot += sizeof(voffset_t)) {
      if (table.CheckField(static_cast<voffset_t>(slot))) {
        loss_ = "the schema lacks a field of the table " + object.name()->str();
      }
    }
  }

  // A scalar that is not stored has its default, unless it is declared optional.
  void Default(const Field& field) {
    const reflection::BaseType type = field.type()->base_type();
    if (!flatbuffers::IsScalar(type) || field.optional()) {
      return;
    }
    Name(field);
    if (flatbuffers::IsFloat(type)) {
      Real(type, field.default_real());
    } else {
      Integer(type, field.type()->index(), field.default_integer());
    }
  }

  const reflection::Schema& schema_;
  const std::uint8_t* const bytes_;
  flatbuffers::Verifier verifier_;
  std::string json_;
  std::string loss_;
  std::string unknown_member_;
};

}  // namespace

absl::StatusOr<RecordSchema> RecordSchema::Read(const std::string& path,
                                                const std::vector<std::string>& include_dirs) {
  ASSIGN_OR_RETURN(const std::string text, ReadTextFile(path));
  if (text.find('\0') != std::string::npos) {
    return absl::InvalidArgumentError(path + " is no text; --schema takes a .fbs file");
  }
  const std::string folder = std::filesystem::path(path).replace_filename(".");
  std::vector<const char*> include_paths;
  include_paths.reserve(include_dirs.size() + 2);
  for (const std::string& dir : include_dirs) {
    include_paths.push_back(dir.c_str());
  }
  include_paths.insert(include_paths.end(), {folder.c_str(), nullptr});
  flatbuffers::Parser parser;
  // The parser allows some features, such as a struct in a union, only for a known language.
  parser.opts.lang_to_generate = flatbuffers::IDLOptions::kCpp;
  if (!parser.Parse(text.c_str(), include_paths.data(), path.c_str())) {
    const bool lacks_include = parser.error_.find("include file") != std::string::npos;
    return absl::InvalidArgumentError(
        "the schema is not valid: " + std::string(engine::Trim(parser.error_, " \r\n")) +
        (lacks_include ? "; name its folder with --include-dir" : ""));
  }
  parser.Serialize();
  return RecordSchema(engine::Payload(
      std::string_view(reinterpret_cast<const char*>(parser.builder_.GetBufferPointer()),
                       parser.builder_.GetSize())));
}

std::string RecordSchema::root_type() const {
  const reflection::Object* root = ReflectionIn(binary_).root_table();
  return root == nullptr ? "" : root->name()->str();
}

absl::StatusOr<std::string> RecordSchema::FindTable(const std::string& name) const {
  std::vector<std::string> found;
  for (const reflection::Object* object : *ReflectionIn(binary_).objects()) {
    std::string full = object->name()->str();
    if (!object->is_struct() && full == name) {
      return full;
    }
    if (!object->is_struct() && full.ends_with("." + name)) {
      found.push_back(full);
    }
  }
  if (found.size() != 1) {
    return absl::InvalidArgumentError(found.empty() ? "the schema has no table " + name
                                                    : "the schema has " + found[0] + " and " +
                                                          found[1] + "; give the full name");
  }
  return found[0];
}

std::string RecordSchema::Hash() const {
  return engine::ToHex(engine::Sha256Head(binary_.view()));
}

absl::StatusOr<RecordSchema::Decoded> RecordSchema::Json(const std::string& table,
                                                         std::string_view record) const {
  const reflection::Schema& schema = ReflectionIn(binary_);
  const auto root =
      std::find_if(schema.objects()->begin(), schema.objects()->end(),
                   [&](const auto* object) { return object->name()->str() == table; });
  const engine::Payload aligned(record);
  RecordWalk walk(schema, aligned.view());
  if (walk.Root(**root)) {
    return walk.Take();
  }
  if (!walk.unknown_member().empty()) {
    return absl::InvalidArgumentError("the schema lacks " + walk.unknown_member());
  }
  return absl::InvalidArgumentError(walk.is_too_long() ? "the record has over 64 MiB as JSON"
                                                       : "the record does not verify as " + table);
}

}  // namespace api::cli

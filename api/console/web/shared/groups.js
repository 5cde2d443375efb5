// Lists of groups in an address. A name such as `CN=Admins,DC=example` has commas of its own.

import { textFilter } from '../ui/filters.js';

const USUAL_LDAP_NAME = /^((cn|ou|o|dc)=([^,\\]|\\.)*(, *(?=\w)|$))+$/i;

/**
 * The server splits a value at commas that have no backslash, unless it is an LDAP name. No such
 * name ends in a comma.
 * @param {string[]} names
 */
export const escapeGroups = (names) =>
  names.map((name) => {
    if (!name.includes(',') || USUAL_LDAP_NAME.test(name)) return name;
    return name.replaceAll(',', '\\,') + (name.includes('=') ? ',' : '');
  });

/** Returns the values of the parameter `groups`. @param {string} [text] The text of the field. */
export const groupsIn = (text) => text?.split('; ');

export const groupsFilter = () => textFilter('groups', 'Groups, such as a; b', { maxlength: 2000 });

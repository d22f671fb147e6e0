/* SPDX-License-Identifier: Apache-2.0 */
/* placement.c – decides which entries of a project are copied and which are linked.
 *
 * os.walk and find silently skip linked directories. So a tree is either real in all
 * its parts or one link, and never shows a program half of its data. */
#include "package/rules/file_rules.h"

static bool must_copy(const struct entry_facts *entry,
                      const struct copy_purpose *purpose)
{
    return entry->parent == AS_ENTRIES
           && (purpose->is_for_container
               || (purpose->copies_large && !entry->is_ignored));
}

static enum copy_placement place_file(const struct entry_facts *file,
                                      const struct copy_purpose *purpose)
{
    bool is_data = file->parent == AS_DATASET;
    if (file->parent == AS_COPY || file->is_written || must_copy(file, purpose)
        || (!is_data && file->size <= SIZE_SMALL)) {
        return AS_COPY;
    }
    /* Under a second name, a database would get a second journal. */
    return (is_data || purpose->is_frozen) && !file->is_database ? AS_HARD_LINK
                                                                 : AS_LINK;
}

static enum copy_placement place_many(const struct entry_facts *dir,
                                      const struct copy_purpose *purpose)
{
    if (dir->size == SIZE_HUGE) {
        return AS_LINK;
    }
    if (dir->is_written) {
        return dir->size == SIZE_MANY && !purpose->is_frozen ? AS_MIRROR : AS_DATASET;
    }
    bool is_real = dir->is_nested || (purpose->is_frozen && !purpose->is_on_network);
    return is_real && !dir->is_tool_output ? AS_DATASET : AS_LINK;
}

static enum copy_placement place_directory(const struct entry_facts *dir,
                                           const struct copy_purpose *purpose)
{
    if (dir->is_environment && dir->parent != AS_COPY) {
        return AS_LINK;
    }
    if (dir->leads_to_code) {
        return dir->parent == AS_COPY ? AS_COPY : AS_ENTRIES;
    }
    if (dir->is_growing
        || (dir->parent == AS_ENTRIES && dir->is_ignored && purpose->is_for_config)) {
        return dir->is_written ? AS_ENTRIES : AS_LINK;
    }
    if (dir->parent != AS_ENTRIES) {
        return dir->parent;
    }
    if (must_copy(dir, purpose)) {
        return AS_COPY;
    }
    if (dir->size >= SIZE_MANY) {
        return place_many(dir, purpose);
    }
    if (dir->is_surplus && purpose->is_frozen && !dir->is_written) {
        return AS_DATASET;
    }
    return dir->size == SIZE_LARGE ? AS_MIRROR : AS_COPY;
}

enum copy_placement place_entry(const struct entry_facts *entry,
                                const struct copy_purpose *purpose)
{
    if (entry->is_unique) {
        return AS_LINK;
    }
    return entry->is_directory ? place_directory(entry, purpose)
                               : place_file(entry, purpose);
}

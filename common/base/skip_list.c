#include "common/base/skip_list.h"

#include <assert.h>
#include <stdlib.h>

void skip_init(struct skip *s, skip_compare compare)
{
    *s = (struct skip){.compare = compare};
}

/* Finds, on every level, the link that points to the node or to where it would be inserted. */
static void find_links(struct skip *s, const struct skip_node *node,
                       struct skip_node **path[SKIP_HEIGHT_MAX])
{
    struct skip_node **links = s->first;
    const struct skip_node *bound = NULL; /* The level above has already compared this node. */

    for (unsigned level = SKIP_HEIGHT_MAX; level-- > 0;) {
        while (links[level] != NULL && links[level] != bound && s->compare(links[level], node) < 0)
            links = links[level]->next;
        bound = links[level];
        path[level] = &links[level];
    }
}

void skip_insert(struct skip *s, struct skip_node *node, uint64_t hash)
{
    struct skip_node **path[SKIP_HEIGHT_MAX];

    assert(node->next == NULL);
    node->height = 1;
    while (node->height < SKIP_HEIGHT_MAX && (hash & 3) == 0) {
        /* A quarter of the nodes on each level also appear on the next level. */
        node->height++;
        hash >>= 2;
    }
    find_links(s, node, path);
    node->next = xcalloc(node->height, sizeof(struct skip_node *));
    for (unsigned level = 0; level < node->height; level++) {
        node->next[level] = *path[level];
        *path[level] = node;
    }
}

void skip_remove(struct skip *s, struct skip_node *node)
{
    struct skip_node **path[SKIP_HEIGHT_MAX];

    find_links(s, node, path);
    for (unsigned level = 0; level < node->height; level++) {
        assert(*path[level] == node);
        *path[level] = node->next[level];
    }
    free(node->next);
    *node = (struct skip_node){0};
}

struct skip_node *skip_find(const struct skip *s, skip_before before, const void *place)
{
    struct skip_node *const *links = s->first;

    if (place == NULL)
        return s->first[0];
    for (unsigned level = SKIP_HEIGHT_MAX; level-- > 0;) {
        while (links[level] != NULL && before(links[level], place))
            links = links[level]->next;
    }
    return links[0];
}

/* The style sheet of the view behind a page's link. The view loads no files, so this repeats the
 * tokens of common/web/style.css that it needs. test_link_page.py checks that they are equal. */
#pragma once

extern const char link_style[];

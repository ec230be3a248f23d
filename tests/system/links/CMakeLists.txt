tocsin_pytest(link_page)

tocsin_pytest(editor_api)
tocsin_pytest(editor_forms)

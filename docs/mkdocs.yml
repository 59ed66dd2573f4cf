# The look of the site that `make docs` builds. tools/site adds the pages and the navigation.
site_name: tidemill
use_directory_urls: false
extra_css: [docs/site.css]
theme:
  name: material
  font: false # the site loads nothing from other hosts
  features: [navigation.tabs, navigation.indexes, navigation.top, search.highlight]
  palette:
    - media: "(prefers-color-scheme: light)"
      scheme: default
      primary: teal
      toggle: {icon: material/weather-night, name: Dark}
    - media: "(prefers-color-scheme: dark)"
      scheme: slate
      primary: teal
      toggle: {icon: material/weather-sunny, name: Light}
markdown_extensions:
  - attr_list
  - sane_lists # a list goes on counting after a block of code
  - tables
  - toc: {permalink: true}
  - pymdownx.highlight
  - pymdownx.superfences

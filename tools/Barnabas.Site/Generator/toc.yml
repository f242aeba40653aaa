- name: Manual
  href: docs/
  topicHref: docs/index.md
- name: .NET API
  href: api/
  topicHref: api/index.md
- name: Changelog
  href: CHANGELOG.md
- name: Contribute
  href: CONTRIBUTING.md

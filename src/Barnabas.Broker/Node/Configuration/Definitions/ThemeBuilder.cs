using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>
/// Collects the keys that one class of this folder declares, in their order. It must be the first field of that class,
/// and is complete when the class is initialized.
/// </summary>
internal sealed class ThemeBuilder(string title)
{
    private readonly List<ConfigDefinition> _definitions = [];

    /// <summary>The heading in the documentation.</summary>
    public string Title => title;

    public IReadOnlyList<ConfigDefinition> Definitions => _definitions;

    public KeyBuilder Boolean(string name, ConfigImportance importance, ConfigUpdateMode update = ReadOnly) =>
        new(new ConfigDefinition(name, ConfigType.Boolean, importance, update), _definitions);

    public KeyBuilder String(string name, ConfigImportance importance, ConfigUpdateMode update = ReadOnly) =>
        new(new ConfigDefinition(name, ConfigType.String, importance, update), _definitions);

    public KeyBuilder Int(string name, ConfigImportance importance, ConfigUpdateMode update = ReadOnly) =>
        new(new ConfigDefinition(name, ConfigType.Int, importance, update), _definitions);

    public KeyBuilder Short(string name, ConfigImportance importance, ConfigUpdateMode update = ReadOnly) =>
        new(new ConfigDefinition(name, ConfigType.Short, importance, update), _definitions);

    public KeyBuilder Long(string name, ConfigImportance importance, ConfigUpdateMode update = ReadOnly) =>
        new(new ConfigDefinition(name, ConfigType.Long, importance, update), _definitions);

    public KeyBuilder Double(string name, ConfigImportance importance, ConfigUpdateMode update = ReadOnly) =>
        new(new ConfigDefinition(name, ConfigType.Double, importance, update), _definitions);

    public KeyBuilder List(string name, ConfigImportance importance, ConfigUpdateMode update = ReadOnly) =>
        new(new ConfigDefinition(name, ConfigType.List, importance, update), _definitions);

    public KeyBuilder Class(string name, ConfigImportance importance, ConfigUpdateMode update = ReadOnly) =>
        new(new ConfigDefinition(name, ConfigType.Class, importance, update), _definitions);

    public KeyBuilder Password(string name, ConfigImportance importance, ConfigUpdateMode update = ReadOnly) =>
        new(new ConfigDefinition(name, ConfigType.Password, importance, update), _definitions);
}

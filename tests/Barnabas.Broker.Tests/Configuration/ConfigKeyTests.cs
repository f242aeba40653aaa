using System.Reflection;
using System.Text.RegularExpressions;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>What the compiler cannot check about the declarations of keys.</summary>
public sealed partial class ConfigKeyTests
{
    private static readonly ConfigDefinition[] Definitions =
        [.. ConfigTable.Broker.Definitions, .. ConfigTable.Topic.Definitions, .. ConfigTable.Group.Definitions];

    private static readonly FieldInfo[] Fields =
    [
        .. from type in typeof(ServerConfigs).Assembly.GetTypes()
           where type.Namespace == typeof(ServerConfigs).Namespace
           from declared in type.GetFields(BindingFlags.Public | BindingFlags.Static)
           where declared.FieldType.IsSubclassOf(typeof(ConfigKey))
           select declared,
    ];

    [Fact]
    public void Every_declared_key_is_in_a_table() => Assert.Equal(
        Definitions.Select(static definition => definition.Name).Order(StringComparer.Ordinal),
        Fields.Select(static field => KeyOf(field).Name).Order(StringComparer.Ordinal));

    [Fact]
    public void A_field_is_named_after_its_key() => Assert.All(Fields, static field =>
    {
        string name = KeyOf(field).Name.Replace("barnabas.", "", StringComparison.Ordinal);
        Assert.Equal(name.Replace(".", "", StringComparison.Ordinal), field.Name, ignoreCase: true);
    });

    [Fact]
    public void A_field_has_the_type_of_its_values_which_is_nullable_without_a_default()
    {
        var nullability = new NullabilityInfoContext();
        Assert.All(Fields, field =>
        {
            ConfigDefinition definition = KeyOf(field).Definition;
            NullabilityInfo value = nullability.Create(field).GenericTypeArguments[0];
            Assert.Equal(TypeOf(definition.Type), Nullable.GetUnderlyingType(value.Type) ?? value.Type);
            Assert.Equal(definition.DefaultValue is null, value.ReadState == NullabilityState.Nullable);
        });
    }

    /// <summary>Metrics have a tag <c>node.id</c>, which is not the key.</summary>
    [Fact]
    [Slow]
    public void The_broker_spells_the_name_of_a_key_only_in_its_declaration()
    {
        var names = Definitions.Select(static definition => definition.Name).ToHashSet();
        string sources = Path.Combine(Repository.Root, "src", "Barnabas.Broker");
        Assert.Empty(
            from path in Directory.EnumerateFiles(sources, "*.cs", SearchOption.AllDirectories)
            where Path.GetFileName(Path.GetDirectoryName(path)) != "Definitions"
            from literal in Literal().Matches(File.ReadAllText(path))
            where names.Contains(literal.Groups[1].Value)
            select $"{Path.GetFileName(path)}: {literal}");
    }

    private static ConfigKey KeyOf(FieldInfo field) => (ConfigKey)field.GetValue(null)!;

    private static Type TypeOf(ConfigType type) => type switch
    {
        ConfigType.Boolean => typeof(bool),
        ConfigType.Short => typeof(short),
        ConfigType.Int => typeof(int),
        ConfigType.Long => typeof(long),
        ConfigType.Double => typeof(double),
        ConfigType.List => typeof(IReadOnlyList<string>),
        _ => typeof(string),
    };

    [GeneratedRegex("""(?<!new\((?="node\.id"))"([\w.]+)["]""")]
    private static partial Regex Literal();
}

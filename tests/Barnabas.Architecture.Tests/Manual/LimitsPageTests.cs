using System.Globalization;
using System.Reflection;
using System.Text.RegularExpressions;
using Barnabas.Broker.Configuration;

namespace Barnabas.Architecture.Tests.Manual;

/// <summary>
/// A figure on the page of limits is a span whose title names its source: a constant, a property with a default, or a broker's key.
/// With BARNABAS_UPDATE=1 the figures are rewritten.
/// </summary>
public sealed partial class LimitsPageTests
{
    private const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly string[] Assemblies =
        ["Protocol", "Network", "Storage", "Raft", "ZooKeeper", "Metadata", "Coordination", "Schemas", "Broker", "Client", "Client.Hosting", "Operations", "Console", "Tools"];

    private static readonly ILookup<string, Type> Types = Assemblies.SelectMany(TypesOf).ToLookup(static type => type.Name.Split('`')[0]);

    [Fact]
    public void Each_figure_is_that_of_its_constant_or_key()
    {
        var page = new GeneratedPage("docs/reference/limits.md");
        Assert.NotEmpty(Figure().Matches(page.Text));
        page.Text = Figure().Replace(page.Text, static figure =>
        {
            string source = figure.Groups["source"].Value;
            bool isSize = figure.Groups["text"].Value.EndsWith("iB", StringComparison.Ordinal);
            return $"<span title=\"{source}\">{Format(ValueOf(source), isSize)}</span>";
        });
        page.Check(nameof(LimitsPageTests));
    }

    private static object ValueOf(string source)
    {
        if (char.IsLower(source[0]))
        {
            object value = ConfigTable.Broker[source].DefaultValue!;
            return source.EndsWith(".ms", StringComparison.Ordinal) ? TimeSpan.FromMilliseconds(Number(value)) : value;
        }

        string[] typeAndMember = source.Split('.');
        string name = typeAndMember[1];
        MemberInfo[] members = [.. Types[typeAndMember[0]].Select(type => type.GetField(name, Any) ?? (MemberInfo?)type.GetProperty(name, Any)).OfType<MemberInfo>()];
        return members switch
        {
            [FieldInfo { IsLiteral: true } constant] => constant.GetRawConstantValue()!,
            [FieldInfo field] => field.GetValue(null)!,
            [PropertyInfo option] => option.GetValue(Activator.CreateInstance(option.DeclaringType!))!,
            _ => throw new InvalidDataException($"docs/reference/limits.md names {source}, which exists {members.Length} times."),
        };
    }

    private static string Format(object value, bool isSize) => value switch
    {
        TimeSpan { TotalHours: > 1, Minutes: 0 } time => $"{(int)time.TotalHours} hours",
        TimeSpan { TotalMinutes: > 1, Seconds: 0 } time => $"{(int)time.TotalMinutes} minutes",
        TimeSpan time => $"{time.TotalSeconds.ToString(CultureInfo.InvariantCulture)} s",
        _ when isSize => Size(Number(value)),
        _ => Number(value).ToString("N0", CultureInfo.InvariantCulture),
    };

    private static string Size(long bytes) => bytes switch
    {
        >= 1 << 30 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 30):0.#} GiB"),
        >= 1 << 20 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 20):0.#} MiB"),
        _ => string.Create(CultureInfo.InvariantCulture, $"{bytes / 1024.0:0.#} KiB"),
    };

    private static long Number(object value) => Convert.ToInt64(value, CultureInfo.InvariantCulture);

    private static IEnumerable<Type> TypesOf(string assembly)
    {
        try
        {
            return Assembly.Load($"Barnabas.{assembly}").GetTypes();
        }
        catch (ReflectionTypeLoadException partly)
        {
            // Some of the console's types need ASP.NET Core, which this process lacks.
            return partly.Types.OfType<Type>();
        }
    }

    [GeneratedRegex("""<span title="(?<source>[\w.]+)">(?<text>[^<]*)</span>""")]
    private static partial Regex Figure();
}

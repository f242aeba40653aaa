using System.Globalization;
using System.Text.RegularExpressions;
using Barnabas.Operations;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>How a text is written. Without quotes, YAML decides where the text ends.</summary>
internal enum TextForm
{
    /// <summary>In quotes, or no text at all.</summary>
    Quoted,

    /// <summary>Without quotes, on one line.</summary>
    Bare,

    /// <summary>Without quotes, on several lines, which YAML has joined.</summary>
    Joined,

    /// <summary>Without quotes, as one of several items in brackets.</summary>
    BetweenCommas,
}

/// <summary>
/// A node of a YAML file, with its place. A scalar stays text until its reader asks for a type, so a topic may be called <c>no</c>.
/// Every method throws a <see cref="ToolException"/> that names the file and the line. Immutable.
/// </summary>
/// <param name="Path">Of the file.</param>
/// <param name="Line">Where the node begins, or its key.</param>
/// <param name="Name">The key under which the node stands.</param>
/// <param name="Content">A text, a list, a mapping, or null.</param>
internal sealed partial record YamlValue(string Path, long Line, string Name, object? Content)
{
    /// <summary>Such as <c>kafka.yaml:12</c>.</summary>
    public string Place => $"{Path}:{Line}";

    public TextForm Form { get; init; }

    /// <summary>The node of <see cref="Name"/>, if this is an entry of a mapping.</summary>
    public YamlValue? Key { get; init; }

    public bool HasValue => Content is not null;

    public bool IsList => Content is List<YamlValue>;

    public string Text => Content as string ?? throw Expected("one value");

    public IReadOnlyList<YamlValue> Items => Content as List<YamlValue> ?? throw Expected("a list, such as [a, b] or []");

    public IEnumerable<YamlValue> Entries => Mapping.Values;

    public bool Flag => Text.ToUpperInvariant() switch
    {
        "TRUE" => true,
        "FALSE" => false,
        _ => throw Error($"{Name} is '{Text}': write true or false."),
    };

    /// <summary>A setting's text. A whole number is in digits, as brokers take it.</summary>
    public string Setting => Text is ['0', >= '0' and <= '9', ..]
        ? throw Error($"{Name} is '{Text}', which some programs read as an octal number: leave out the leading zero.")
        : InDigits(Text);

    private OrderedDictionary<string, YamlValue> Mapping =>
        Content as OrderedDictionary<string, YamlValue> ?? throw Expected("keys with values, or {}");

    public YamlValue? this[string key] => Mapping.GetValueOrDefault(key);

    public ToolException Error(string message) => new($"{Place}: {message}");

    public YamlValue Require(string key) => this[key] ?? throw Error($"{key} is missing.");

    /// <summary>Whether a key has the value true.</summary>
    public bool Has(string flag) => this[flag]?.Flag == true;

    /// <summary>This mapping without the keys that begin with a prefix.</summary>
    public YamlValue Without(string prefix)
    {
        var others = Mapping.Where(entry => !entry.Key.StartsWith(prefix, StringComparison.Ordinal));
        return this with { Content = new OrderedDictionary<string, YamlValue>(others) };
    }

    public YamlValue Only(params string[] keys)
    {
        if (Entries.FirstOrDefault(entry => !keys.Contains(entry.Name)) is not { } unknown)
        {
            return this;
        }

        // Without a space after the colon, the key would include its value, which may be a secret.
        throw unknown.Error(unknown.Name.Split(':', '=', ' ') is [var key, _, ..]
            ? $"Write a colon and a space after {key}."
            : $"There is no key '{unknown.Name}': {Suggestion.For(unknown.Name, keys, $"the keys here are {string.Join(", ", keys)}")}");
    }

    public int Number(int min, int max) =>
        int.TryParse(Setting, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number >= min && number <= max
            ? number
            : throw Error($"{Name} is '{Text}': write a whole number from {min} to {max}, in digits.");

    /// <summary>Gives the node's place to the errors of a reader that knows none.</summary>
    public void Locate(Action read)
    {
        try
        {
            read();
        }
        catch (Exception failure) when (failure is ToolException or UsageException or OperationException)
        {
            throw Error(failure.Message);
        }
    }

    private static string InDigits(string text)
    {
        if (!OtherNotation().IsMatch(text)
            || !decimal.TryParse(text.Replace("_", ""), NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number)
            || !decimal.IsInteger(number))
        {
            return text;
        }

        // Helm keeps numbers as doubles, which round Kafka's "no limit" up.
        const decimal RoundedMaximum = 9.223372036854776e+18m;
        return (number == RoundedMaximum ? long.MaxValue : number).ToString("F0", CultureInfo.InvariantCulture);
    }

    /// <summary>Matches 604_800_000, 604800000.0 and 6.048e+08. It does not match 60.000, which some people write for 60000.</summary>
    [GeneratedRegex(@"\A-?(?:[0-9]{1,3}(?:_[0-9]{3})+|[0-9]+\.0|[0-9]+(?:\.[0-9]+)?[eE]\+?[0-9]+)\z")]
    private static partial Regex OtherNotation();

    private ToolException Expected(string what) =>
        Error(HasValue ? $"{Name} must be {what}." : $"{Name} has no value, or the file is cut off. Write {what}.");
}

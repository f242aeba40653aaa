using System.Text.RegularExpressions;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// One item of a client metrics subscription's <c>match</c>: a property of clients, and a pattern in Java's syntax for its whole value. Thread-safe.
/// </summary>
internal sealed class ClientSelector
{
    public const string InstanceId = "client_instance_id";
    public const string ClientId = "client_id";
    public const string SoftwareName = "client_software_name";
    public const string SoftwareVersion = "client_software_version";
    public const string SourceAddress = "client_source_address";
    public const string SourcePort = "client_source_port";

    /// <summary>A client id may have 32,767 characters, on which even a plain pattern can backtrack until the timeout.</summary>
    private const int MaxBacktrackedLength = 255;

    private readonly JavaPattern _pattern;
    private readonly Lazy<Regex?> _linear;

    private ClientSelector(string property, string pattern) => (Property, _pattern, _linear) = (property, new(pattern), new(() => Linear(pattern)));

    public string Property { get; }

    /// <summary>Reads <c>property=pattern</c>; null if the text is invalid.</summary>
    public static ClientSelector? TryParse(string text)
    {
        // Java's split drops empty parts at the end.
        if (text.TrimEnd('=').Split('=') is not [var property, var pattern]
            || JavaText.Trim(property) is not (InstanceId or ClientId or SoftwareName or SoftwareVersion or SourceAddress or SourcePort))
        {
            return null;
        }

        try
        {
            return new(JavaText.Trim(property), JavaText.Trim(pattern));
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <exception cref="JavaMatchException">The pattern needs backtracking, which took too long, or the value is too long for it.</exception>
    public bool Matches(string? value) => value is not null && (_linear.Value?.IsMatch(value) ?? Backtrack(value));

    /// <summary>Clients choose the text, so it is matched in linear time unless the pattern looks around or refers back.</summary>
    private static Regex? Linear(string pattern)
    {
        // Java's $ looks around, but at the end of a pattern for the whole value it changes nothing. After an escape it may be a character.
        bool endsInAnchor = pattern is [.., not '\\', '$'] && !pattern.Contains(@"\Q", StringComparison.Ordinal)
            && !pattern.Contains(@"\c", StringComparison.Ordinal);
        try
        {
            return new(new JavaPattern(endsInAnchor ? pattern[..^1] : pattern).Whole.ToString(), RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
        }
        catch (Exception failure) when (failure is NotSupportedException or FormatException)
        {
            return null;
        }
    }

    private bool Backtrack(string value) => value.Length <= MaxBacktrackedLength
        ? _pattern.Matches(value)
        : throw new JavaMatchException($"its {Property} has more than {MaxBacktrackedLength} characters, and the pattern needs backtracking");
}

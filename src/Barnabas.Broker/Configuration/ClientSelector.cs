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

    private readonly JavaPattern _pattern;
    private readonly Lazy<Regex?> _linear;

    private ClientSelector(string property, JavaPattern pattern) => (Property, _pattern, _linear) = (property, pattern, new(() => Linear(pattern)));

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
            return new(JavaText.Trim(property), new(JavaText.Trim(pattern)));
        }
        catch (FormatException)
        {
            return null;
        }
    }

    /// <exception cref="JavaMatchException">The pattern needs backtracking, which took too long.</exception>
    public bool Matches(string? value) => value is not null && (_linear.Value?.IsMatch(value) ?? _pattern.Matches(value));

    /// <summary>Clients choose the text, so it is matched in linear time unless the pattern looks around or refers back.</summary>
    private static Regex? Linear(JavaPattern pattern)
    {
        try
        {
            return new(pattern.Whole.ToString(), RegexOptions.CultureInvariant | RegexOptions.NonBacktracking);
        }
        catch (NotSupportedException)
        {
            return null;
        }
    }
}

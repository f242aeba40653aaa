using System.Globalization;

namespace Barnabas.Metadata.Rules;

/// <summary>Lifts a rule's protection until the controller removes it, as in <c>prod.orders@2027-01-08T18:00:00Z</c>. Immutable.</summary>
/// <param name="Topic">A name, which may begin or end with a star.</param>
/// <param name="End">When the controller removes it.</param>
internal sealed record Exemption(string Topic, DateTimeOffset End)
{
    private const string TimeFormat = "yyyy-MM-dd'T'HH:mm:ss'Z'";

    public string EndText => End.UtcDateTime.ToString(TimeFormat, CultureInfo.InvariantCulture);

    /// <exception cref="FormatException">The text has no time.</exception>
    public static Exemption Parse(string text) =>
        text.Split('@') is [var topic, var time]
        && DateTimeOffset.TryParseExact(time, TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var end)
            ? new Exemption(topic, end)
            : throw new FormatException($"exempt is '{text}': write TOPIC@2027-01-08T18:00:00Z, or use barnabas rules exempt.");

    public override string ToString() => $"{Topic}@{EndText}";
}

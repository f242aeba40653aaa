using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml;

namespace Barnabas.Broker.Configuration.Constraints;

/// <summary><c>latest</c>, <c>earliest</c>, or <c>by_duration:</c> followed by an ISO 8601 duration that is not negative.</summary>
internal sealed partial record ShareOffsetResetConstraint : ConfigConstraint
{
    private const string ByDuration = "by_duration:";

    public override string Description => "[latest, earliest, by_duration:PnDTnHnMn.nS]";

    public override string? Violation(string key, object? value) => value is "latest" or "earliest" || (value is string text && DurationOf(text) is not null)
        ? null
        : Invalid(key, value, "the value must be earliest, latest, or of the form by_duration:PnDTnHnMn.nS");

    /// <summary>Returns the duration in a value; null if it has no valid one.</summary>
    internal static TimeSpan? DurationOf(string value)
    {
        if (!value.StartsWith(ByDuration, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        string text = value[ByDuration.Length..].ToUpperInvariant();
        if (JavaDuration().Match(text) is { Success: true } match)
        {
            double seconds = (text[0] == '-' ? -1 : 1) * ((Part("D") * 86_400) + (Part("H") * 3600) + (Part("M") * 60) + Part("S"));
            return seconds < 0 ? null : seconds < int.MaxValue ? TimeSpan.FromSeconds(seconds) : TimeSpan.MaxValue;

            double Part(string unit) =>
                match.Groups[unit] is { Success: true } part ? double.Parse(part.Value.Replace(',', '.'), CultureInfo.InvariantCulture) : 0;
        }

        // Earlier releases also accepted years and months.
        try
        {
            return XmlConvert.ToTimeSpan(text) is var duration && duration >= TimeSpan.Zero ? duration : null;
        }
        catch (Exception failure) when (failure is FormatException or OverflowException)
        {
            return null;
        }
    }

    /// <summary>What Java's <c>Duration.parse</c> reads, and so what a controller of Apache Kafka may have stored.</summary>
    [GeneratedRegex(
        @"^[-+]?P(?!$)((?<D>[-+]?[0-9]{1,18})D)?"
        + @"(T(?!$)((?<H>[-+]?[0-9]{1,18})H)?((?<M>[-+]?[0-9]{1,18})M)?((?<S>[-+]?[0-9]{1,18}([.,][0-9]{0,9})?)S)?)?\z")]
    private static partial Regex JavaDuration();
}

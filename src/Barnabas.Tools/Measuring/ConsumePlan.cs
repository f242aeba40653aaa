using System.Text.RegularExpressions;

namespace Barnabas.Tools.Measuring;

/// <summary>What to read in a measurement. Immutable.</summary>
/// <param name="Topic">The topic, or null if there is a pattern.</param>
/// <param name="Pattern">The pattern for topics, or null if there is a single one.</param>
/// <param name="Records">The number of records after which to stop. The last poll may return more.</param>
internal sealed record ConsumePlan(string? Topic, Regex? Pattern, long Records)
{
    /// <summary>How long to wait for a record before giving up.</summary>
    public required TimeSpan IdleTimeout { get; init; }

    /// <summary>The interval between the reports of a detailed run.</summary>
    public required long IntervalMs { get; init; }

    public required JavaDateFormat Dates { get; init; }

    /// <summary>Whether to print a line for each interval instead of one for the whole run.</summary>
    public required bool IsDetailed { get; init; }

    public required bool HasHeader { get; init; }

    public string TimeoutWarning =>
        $"WARNING: Exiting before consuming the expected number of records: timeout ({IdleTimeout.TotalMilliseconds:F0} ms) exceeded."
        + " You can use the --timeout option to increase the timeout.";
}

using System.Xml;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Consuming;

/// <summary>
/// <c>auto.offset.reset</c>: where to start in a partition that has no committed offset, or whose log does not contain the requested one. Immutable.
/// </summary>
public readonly record struct AutoOffsetReset
{
    private const string DurationPrefix = "by_duration:";
    private const long LatestTimestamp = -1;
    private const long EarliestTimestamp = -2;

    private readonly Kind _kind;

    private AutoOffsetReset(Kind kind, TimeSpan duration = default)
    {
        _kind = kind;
        Duration = duration;
    }

    private enum Kind
    {
        Latest,
        Earliest,
        None,
        ByDuration,
    }

    /// <summary>After the last record: reads only what is produced from then on.</summary>
    public static AutoOffsetReset Latest { get; } = new(Kind.Latest);

    public static AutoOffsetReset Earliest { get; } = new(Kind.Earliest);

    /// <summary>No automatic reset: the poll fails with <see cref="NoOffsetException"/>.</summary>
    public static AutoOffsetReset None { get; } = new(Kind.None);

    /// <summary>If set, <see cref="Duration"/> counts back from this time instead of from now.</summary>
    internal long? FromMs { get; init; }

    /// <summary>
    /// Marks the value that options return if none is set. Microsoft's configuration binder writes back every value that it
    /// reads, which must not count as a choice.
    /// </summary>
    internal bool IsUnset { get; init; }

    /// <summary>How far to go back; zero for the other kinds.</summary>
    public TimeSpan Duration { get; }

    public bool IsNone => _kind == Kind.None;

    /// <summary>Starts at the first record that is at most this old (KIP-1106).</summary>
    public static AutoOffsetReset ByDuration(TimeSpan duration) => duration >= TimeSpan.Zero
        ? new(Kind.ByDuration, duration)
        : throw new ArgumentOutOfRangeException(nameof(duration), duration, "The duration must not be negative.");

    /// <summary>Parses Kafka's notation: earliest, latest, none, or by_duration: followed by an ISO 8601 duration.</summary>
    /// <exception cref="ClientConfigurationException">The text is none of these.</exception>
    public static AutoOffsetReset Parse(string text)
    {
        switch (text.ToLowerInvariant())
        {
            case "latest":
                return Latest;
            case "earliest":
                return Earliest;
            case "none":
                return None;
        }

        if (text.StartsWith(DurationPrefix, StringComparison.OrdinalIgnoreCase))
        {
            try
            {
                return ByDuration(XmlConvert.ToTimeSpan(text[DurationPrefix.Length..]));
            }
            catch (Exception e) when (e is FormatException or OverflowException or ArgumentOutOfRangeException)
            {
                throw new ClientConfigurationException($"auto.offset.reset is '{text}': by_duration: must be followed by an ISO 8601 duration, for example PT1H.");
            }
        }

        throw new ClientConfigurationException($"auto.offset.reset is '{text}'; allowed are earliest, latest, none and by_duration:<ISO 8601 duration>.");
    }

    /// <summary>The timestamp that a ListOffsets request needs to find this offset.</summary>
    internal long Timestamp(long nowMs) => _kind switch
    {
        Kind.Latest => LatestTimestamp,
        Kind.Earliest => EarliestTimestamp,
        Kind.ByDuration => Math.Max(0, (FromMs ?? nowMs) - (long)Duration.TotalMilliseconds),
        _ => throw new InvalidOperationException("There is no timestamp for none."),
    };

    /// <inheritdoc/>
    public bool Equals(AutoOffsetReset other) => (_kind, Duration, FromMs) == (other._kind, other.Duration, other.FromMs);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(_kind, Duration, FromMs);

    public override string ToString() => _kind == Kind.ByDuration ? DurationPrefix + XmlConvert.ToString(Duration) : _kind.ToString().ToLowerInvariant();
}

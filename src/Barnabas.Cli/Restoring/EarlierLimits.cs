using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Rules;

namespace Barnabas.Cli.Restoring;

/// <summary>The limits that a topic had before they were lowered, and the settings that put them back. Pure.</summary>
internal sealed class EarlierLimits
{
    /// <summary>Producers add to a partition before the next check of retention.</summary>
    private const double MaxFill = 0.9;

    /// <summary>For each setting, the state that has its earlier value.</summary>
    private readonly Dictionary<string, TopicState> _wanted;

    private readonly TopicLimits _inherited;

    /// <param name="states">Those of one topic, from before the mistake. Limits that were raised since are the operator's correction.</param>
    /// <param name="defaults">What topics inherit now, which may itself be the mistake.</param>
    public EarlierLimits(IReadOnlyList<TopicState> states, SavedRetention? defaults)
    {
        TopicState[] own = [.. states.Where(static state => !state.IsIncomplete).DefaultIfEmpty(states[^1])];

        // One change can lower a limit and raise the other, and the raised one may by now keep records.
        _wanted = new()
        {
            [Retention.Time] = LastAfter(static (before, after) => IsCorrected(before, after, Retention.Time, static limits => limits.Ms)),
            [Retention.Size] = LastAfter(static (before, after) => IsCorrected(before, after, Retention.Size, static limits => limits.Bytes)),
            [Retention.Policy] =
                LastAfter(static (before, after) => before.Limits.Policy != after.Limits.Policy && !IsLowered(before, after)),
        };
        _inherited = TopicLimits.Of(own[0].Topic with { Settings = new Dictionary<string, string>() }, defaults);

        TopicState LastAfter(Func<TopicState, TopicState, bool> isCorrection) => own.Zip(own.Skip(1))
            .Where(step => isCorrection(step.First, step.Second))
            .Select(static step => step.Second)
            .LastOrDefault(own[0]);
    }

    public TopicLimits Limits =>
        new(_wanted[Retention.Time].Limits.Ms, _wanted[Retention.Size].Limits.Bytes, _wanted[Retention.Policy].Limits.Policy);

    public Retention Retention => RestoredLimits.RetentionOf(Limits);

    /// <summary>Null if the topic takes the brokers' default.</summary>
    public string? Policy => Inherits(Retention.Policy, Limits.Policy, _inherited.Policy) ? null : Limits.Policy;

    /// <summary>For the topic that has the mistake, so that it deletes no more.</summary>
    public IReadOnlyCollection<ConfigAlteration> All => [Time, Size, Change(Retention.Policy, Limits.Policy, _inherited.Policy)];

    private ConfigAlteration Time => Change(Retention.Time, $"{Limits.Ms}", $"{_inherited.Ms}");

    private ConfigAlteration Size => Change(Retention.Size, $"{Limits.Bytes}", $"{_inherited.Bytes}");

    public static bool IsLowered(TopicState before, TopicState after) =>
        RestoredLimits.RetentionOf(after.Limits).KeepsLessThan(RestoredLimits.RetentionOf(before.Limits));

    /// <summary>
    /// Puts back the limits of time and size that delete no restored record up to a time, and marks the others as lifted. Also returns
    /// the settings that remain to be made.
    /// </summary>
    public (List<ConfigAlteration> Changes, List<string> Remaining) For(RestoredContent content, long untilMs)
    {
        (ConfigAlteration Change, string Setting, bool Deletes)[] limits =
        [
            (Time, $"{Retention.Time}={Limits.Ms}", untilMs - content.OldestMs >= Retention.MaxAgeMs),
            (Size, $"{Retention.Size}={Limits.Bytes}", content.MaxPartitionBytes > MaxFill * Retention.MaxBytes),
        ];
        return (
            [.. limits.Select(static limit => limit.Deletes ? RestoredLimits.Lift(limit.Change.Name) : limit.Change)],
            [.. limits.Where(static limit => limit.Deletes).Select(static limit => limit.Setting)]);
    }

    /// <summary>Whether the operator has raised a limit, or has chosen to do without one that a restore had lifted.</summary>
    private static bool IsCorrected(TopicState before, TopicState after, string key, Func<TopicLimits, long> limitOf) =>
        IsRaised(limitOf(before.Limits), limitOf(after.Limits))
        || (RestoredLimits.IsLifted(before.Topic, key) && !RestoredLimits.IsLifted(after.Topic, key) && limitOf(after.Limits) < 0);

    private static bool IsRaised(long before, long after) => before >= 0 && (after < 0 || after > before);

    private ConfigAlteration Change(string key, string value, string inherited)
    {
        if (RestoredLimits.IsLifted(_wanted[key].Topic, key))
        {
            return RestoredLimits.Lift(key);
        }

        return Inherits(key, value, inherited) ? ConfigAlteration.Delete(key) : ConfigAlteration.Set(key, value);
    }

    private bool Inherits(string key, string value, string inherited) =>
        value == inherited && !_wanted[key].Topic.Settings.ContainsKey(key);
}

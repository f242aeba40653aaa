using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// Decides what a restored topic keeps. A restore point may have a mistaken limit, and even a right one would delete the oldest
/// records at once. So the topic has no limit of time or size, and is compacted only if it always was. Immutable.
/// </summary>
internal sealed class RestoredLimits(TopicHistory history, SavedTopic saved, SavedRetention? defaults)
{
    private const int MaxChanges = 4;

    private readonly TopicLimits _saved = TopicLimits.Of(saved, defaults);

    /// <summary>Null if the topic takes the brokers' default.</summary>
    public string? Policy => EndsCompaction ? "delete" : saved.Settings.GetValueOrDefault(Retention.Policy);

    /// <summary>Marks the limits that the saved topic had, or that an earlier restore has lifted, so that the tools remind of them.</summary>
    public IReadOnlyCollection<ConfigAlteration> Lifted =>
    [
        .. from limit in new[] { (Key: Retention.Time, Value: _saved.Ms), (Key: Retention.Size, Value: _saved.Bytes) }
           where limit.Value >= 0 || IsLifted(saved, limit.Key)
           select Lift(limit.Key),
    ];

    private bool EndsCompaction => _saved.IsCompacted && history.BecameCompacted;

    /// <summary>Says what the topic has kept, and what it keeps after the restore.</summary>
    public IEnumerable<string> Describe(string name)
    {
        List<(long TimeMs, Retention Retention)> changes = [];
        foreach (TopicState state in history.States)
        {
            if (changes is not [.., var last] || last.Retention != RetentionOf(state.Limits))
            {
                changes.Add((state.Kept.TimeMs, RetentionOf(state.Limits)));
            }
        }

        foreach (var (timeMs, retention) in changes.TakeLast(MaxChanges))
        {
            yield return $"As of {RestoreWords.Time(timeMs)}, {saved.Name} {retention}.";
        }

        Retention after = RetentionOf(new TopicLimits(-1, -1, Policy ?? _saved.Policy));
        yield return after == RetentionOf(_saved)
            ? $"After the restore, {name} {after}."
            : $"After the restore, {name} {after}, so that no restored record is deleted. Set the right limits with barnabas topics set.";
    }

    public static ConfigAlteration Lift(string key) => ConfigAlteration.Set(key, LiftedLimit.Value);

    public static bool IsLifted(SavedTopic topic, string key) => topic.Settings.GetValueOrDefault(key) == LiftedLimit.Value;

    public static Retention RetentionOf(TopicLimits limits) => Retention.Of(key => key switch
    {
        Retention.Time => $"{limits.Ms}",
        Retention.Size => $"{limits.Bytes}",
        Retention.Policy => limits.Policy,
        _ => null,
    });
}

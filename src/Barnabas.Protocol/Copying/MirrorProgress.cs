using System.Globalization;
using Barnabas.Protocol.Wire;

namespace Barnabas.Protocol.Copying;

/// <summary>
/// How far the copy of a partition is. <c>barnabas mirror</c> commits it as the metadata of an offset of the group
/// <see cref="Group"/>, so that it can be read without the source or the command. Immutable.
/// </summary>
/// <param name="TopicId">The id of the copy. Progress with another id belongs to a deleted topic.</param>
/// <param name="Epoch">Rises when earlier progress stops being true, as after <c>rejoin</c>.</param>
/// <param name="SinceMs">When the partition was last complete, or its copy began, in Unix milliseconds; 0 if unknown.</param>
internal sealed record MirrorProgress(Guid TopicId, long Epoch, long SinceMs)
{
    public const string Group = "barnabas-mirror";

    private const string Version = "1";
    private const int Fields = 11;
    private const int MaxTextLength = 500;

    /// <summary>Begins the fields after the note. The progress that release 0.5.0 stored lacks them.</summary>
    private const string Extension = "\nchecks\t";

    /// <summary>Whether the first copy has been completed.</summary>
    public bool WasComplete { get; init; }

    /// <summary>The end of the copy's log.</summary>
    public long End { get; init; }

    /// <summary>The offsets that were not copied yet when the source was last asked.</summary>
    public long Lag { get; init; }

    /// <summary>The offsets that the source deleted before they were copied.</summary>
    public long Missed { get; init; }

    /// <summary>The offset up to which <see cref="Missed"/> has been counted.</summary>
    public long MissedEnd { get; init; }

    /// <summary>Why the partition is held until <c>failover</c> or <c>rejoin</c>; null if it is not.</summary>
    public string? LastingHold { get; init; }

    /// <summary>What the copy is waiting for; null if nothing.</summary>
    public string? Note { get; init; }

    /// <summary>Whether <see cref="Note"/> is a hold that ends with its cause, such as a source with another id.</summary>
    public bool IsPaused { get; init; }

    /// <summary>Why nothing is appended or deleted; null if the partition is not held.</summary>
    public string? Hold => LastingHold ?? (IsPaused ? Note : null);

    /// <summary>When the group offsets that have been copied were read; 0 if never, and null in the progress of 0.5.0.</summary>
    public long? OffsetsMs { get; init; }

    /// <summary>When the comparison began that found <see cref="Differences"/>.</summary>
    public long ComparedMs { get; init; }

    /// <summary>This partition's share of the last comparison's result.</summary>
    public IReadOnlyList<MirrorDifference> Differences { get; init; } = [];

    /// <summary>Below this offset, the source may have removed a tombstone before it was copied.</summary>
    public long UncertainEnd { get; init; }

    /// <summary>Below this offset, each key's last record has been compared with the source.</summary>
    public long VerifiedEnd { get; init; }

    /// <summary>The epoch of the source's leader at the last check; -1 if unknown.</summary>
    public int SourceEpoch { get; init; } = -1;

    /// <summary>The highest end that the source was seen to have since <see cref="Doubt"/> last rose.</summary>
    public long SourceEnd { get; init; }

    /// <summary>
    /// Rises whenever the source may have lost records that its compaction had already acted on. It is no offset, because
    /// such a loss changes old keys without moving the copy's end.
    /// </summary>
    public long Doubt { get; init; }

    /// <summary>What <see cref="Doubt"/> was at the start of the last comparison that found equal keys.</summary>
    public long ClearedDoubt { get; init; }

    /// <summary>The keys that <c>--config</c> has set, separated by commas. They do not follow the source.</summary>
    public string Overridden { get; init; } = "";

    public bool MayLackTombstones => Math.Min(UncertainEnd, End) > VerifiedEnd;

    public bool NeedsKeyComparison => MayLackTombstones || Doubt > ClearedDoubt;

    /// <summary>The oldest of the times of the records, the group offsets and the comparison; 0 if one is unknown.</summary>
    public long CurrentMs => OffsetsMs is { } offsetsMs ? Math.Min(SinceMs, Math.Min(offsetsMs, ComparedMs)) : SinceMs;

    /// <summary>Takes the metadata that <see cref="Group"/> has committed for each partition of a topic, or null.</summary>
    public static MirrorProgress?[] OfTopic(Guid topicId, IEnumerable<string?> metadata) =>
        [.. metadata.Select(Parse).Select(progress => progress?.TopicId == topicId ? progress : null)];

    /// <summary>Returns null unless a mirror has written the metadata.</summary>
    public static MirrorProgress? Parse(string? metadata)
    {
        string[] parts = (metadata ?? "").Split(Extension, 2);
        if (parts[0].Split('|', Fields) is not [Version, var id, .. var counts, var state, var text]
            || counts.Length != Fields - 4
            || NumbersOf(counts) is not { } numbers
            || !KafkaUuid.TryParse(id, out Guid topicId))
        {
            return null;
        }

        var progress = new MirrorProgress(topicId, numbers[0], numbers[1])
        {
            WasComplete = numbers[2] != 0,
            End = numbers[3],
            Lag = numbers[4],
            Missed = numbers[5],
            MissedEnd = numbers[6],
            LastingHold = state == "held" ? text : null,
            Note = state == "held" || text.Length == 0 ? null : text,
            IsPaused = state == "paused",
        };
        return parts is [_, var extension] ? progress.Extend(extension.Split('\n')) : progress;
    }

    /// <summary>Adds what another run knows. Within an epoch, no hold is lifted and nothing goes back.</summary>
    public MirrorProgress Merge(MirrorProgress other)
    {
        if (other.Epoch != Epoch)
        {
            return other.Epoch > Epoch ? other : this;
        }

        MirrorProgress newer = other.ComparedMs > ComparedMs ? other : this;

        // What was seen of the source before a doubt may be of a history that is lost.
        MirrorProgress[] current = Array.FindAll([this, other], one => one.Doubt == Math.Max(Doubt, other.Doubt));
        return this with
        {
            SinceMs = Math.Max(SinceMs, other.SinceMs),
            WasComplete = WasComplete || other.WasComplete,
            End = Math.Max(End, other.End),
            Missed = Math.Max(Missed, other.Missed),
            MissedEnd = Math.Max(MissedEnd, other.MissedEnd),
            LastingHold = LastingHold ?? other.LastingHold,
            OffsetsMs = OffsetsMs is null || other.OffsetsMs > OffsetsMs ? other.OffsetsMs : OffsetsMs,
            ComparedMs = newer.ComparedMs,
            Differences = newer.Differences,
            Overridden = newer.Overridden,
            UncertainEnd = Math.Max(UncertainEnd, other.UncertainEnd),
            VerifiedEnd = Math.Max(VerifiedEnd, other.VerifiedEnd),
            SourceEpoch = current.Max(static one => one.SourceEpoch),
            SourceEnd = current.Max(static one => one.SourceEnd),
            Doubt = current[0].Doubt,
            ClearedDoubt = Math.Max(ClearedDoubt, other.ClearedDoubt),
        };
    }

    /// <summary>The metadata to commit.</summary>
    public override string ToString()
    {
        string state = this switch
        {
            { LastingHold: not null } => "held",
            { IsPaused: true } => "paused",
            _ => "copying",
        };
        string text = LastingHold ?? Note ?? "";
        text = text[..Math.Min(text.Length, MaxTextLength)].Replace('\n', ' ');
        if (OffsetsMs is not null)
        {
            text += string.Create(CultureInfo.InvariantCulture, $"{Extension}{OffsetsMs} {ComparedMs} {UncertainEnd} {VerifiedEnd}");

            // The numbers have no sign.
            text += string.Create(CultureInfo.InvariantCulture, $" {SourceEpoch + 1L} {SourceEnd} {Doubt} {ClearedDoubt}\t{Overridden}");
            text += string.Concat(Differences.Select(static difference => $"\n{difference}"));
        }

        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Version}|{KafkaUuid.ToText(TopicId)}|{Epoch}|{SinceMs}|{(WasComplete ? 1 : 0)}|{End}|{Lag}|{Missed}|{MissedEnd}|{state}|{text}");
    }

    private static long[]? NumbersOf(string[] texts)
    {
        long[] numbers = new long[texts.Length];
        for (int index = 0; index < texts.Length; index++)
        {
            if (!long.TryParse(texts[index], NumberStyles.None, CultureInfo.InvariantCulture, out numbers[index]))
            {
                return null;
            }
        }

        return numbers;
    }

    private MirrorProgress Extend(string[] lines)
    {
        if (lines[0].Split('\t') is not [var counts, var overridden, ..] || NumbersOf(counts.Split(' ')) is not { Length: >= 4 } numbers)
        {
            return this with { OffsetsMs = 0 };
        }

        return this with
        {
            OffsetsMs = numbers[0],
            ComparedMs = numbers[1],
            UncertainEnd = numbers[2],
            VerifiedEnd = numbers[3],
            SourceEpoch = (int)(numbers.ElementAtOrDefault(4) - 1),
            SourceEnd = numbers.ElementAtOrDefault(5),
            Doubt = numbers.ElementAtOrDefault(6),
            ClearedDoubt = numbers.ElementAtOrDefault(7),
            Overridden = overridden,
            Differences = [.. lines.Skip(1).Select(MirrorDifference.Parse).OfType<MirrorDifference>()],
        };
    }
}

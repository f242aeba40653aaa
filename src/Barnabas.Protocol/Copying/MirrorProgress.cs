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

    /// <summary>Returns null unless a mirror has written the metadata.</summary>
    public static MirrorProgress? Parse(string? metadata)
    {
        if (metadata?.Split('|', Fields) is not [Version, var id, .. var counts, var state, var text]
            || counts.Length != Fields - 4
            || !KafkaUuid.TryParse(id, out Guid topicId))
        {
            return null;
        }

        long[] numbers = new long[counts.Length];
        for (int index = 0; index < counts.Length; index++)
        {
            if (!long.TryParse(counts[index], NumberStyles.None, CultureInfo.InvariantCulture, out numbers[index]))
            {
                return null;
            }
        }

        return new MirrorProgress(topicId, numbers[0], numbers[1])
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
    }

    /// <summary>Adds what another run knows. Within an epoch, no hold is lifted and nothing goes back.</summary>
    public MirrorProgress Merge(MirrorProgress other)
    {
        if (other.Epoch != Epoch)
        {
            return other.Epoch > Epoch ? other : this;
        }

        return this with
        {
            SinceMs = Math.Max(SinceMs, other.SinceMs),
            WasComplete = WasComplete || other.WasComplete,
            End = Math.Max(End, other.End),
            Missed = Math.Max(Missed, other.Missed),
            MissedEnd = Math.Max(MissedEnd, other.MissedEnd),
            LastingHold = LastingHold ?? other.LastingHold,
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
        text = text[..Math.Min(text.Length, MaxTextLength)];
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{Version}|{KafkaUuid.ToText(TopicId)}|{Epoch}|{SinceMs}|{(WasComplete ? 1 : 0)}|{End}|{Lag}|{Missed}|{MissedEnd}|{state}|{text}");
    }
}

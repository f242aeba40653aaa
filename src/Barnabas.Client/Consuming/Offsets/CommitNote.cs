using System.Collections.Immutable;
using System.Globalization;

namespace Barnabas.Client.Consuming.Offsets;

/// <summary>
/// What a consumer tells its successors and <c>barnabas why</c> in the metadata of an offset, which any broker stores:
/// <c>barnabas old=3 topics=81273@1760000000000 skipped.expired=17@1760000300000</c>. Other releases read it, so the
/// format must not change, and unknown words are ignored. Immutable.
/// </summary>
internal sealed record CommitNote
{
    private const string Start = "barnabas ";
    private const string Skipped = "skipped.";
    private const long MaxTimeMs = 253_402_300_799_999;

    public static CommitNote Empty { get; } = new();

    /// <summary>How many partitions the topic had when the group first subscribed to it.</summary>
    public int? OldPartitions { get; init; }

    /// <summary>Identifies the service's topics or pattern, and says since when the group has had them.</summary>
    public (long Hash, long SinceMs)? Subscription { get; init; }

    /// <summary>The partition's skipped records by reason, with the time of the last skip.</summary>
    public ImmutableSortedDictionary<string, (long Count, long TimeMs)> Skips { get; init; } =
        ImmutableSortedDictionary.Create<string, (long, long)>(StringComparer.Ordinal);

    /// <summary>Any client may have written the metadata, so what is malformed is left out.</summary>
    public static CommitNote Parse(string metadata)
    {
        CommitNote note = Empty;
        foreach (string word in metadata.StartsWith(Start, StringComparison.Ordinal) ? metadata.Split(' ') : [])
        {
            note = word.Split('=', '@') switch
            {
                ["old", var count] when NumberOf(count) is <= int.MaxValue and var old => note with { OldPartitions = (int)old },
                [var name, var first, var second] when NumberOf(first) is { } number && NumberOf(second) is <= MaxTimeMs and var time =>
                    note.With(name, number, time),
                _ => note,
            };
        }

        return note;
    }

    /// <summary>Removes the note of a consumer that is not hosted. Its application expects the empty metadata that it committed.</summary>
    public static OffsetAndMetadata Hide(OffsetAndMetadata offset) =>
        Parse(offset.Metadata) is { OldPartitions: not null, Subscription: null, Skips.Count: 0 } ? offset with { Metadata = "" } : offset;

    public CommitNote WithSkip(string reason, long count, long timeMs) =>
        this with { Skips = Skips.SetItem(reason, (Skips.GetValueOrDefault(reason).Count + count, timeMs)) };

    public override string ToString()
    {
        List<string> words = [];
        if (OldPartitions is { } old)
        {
            words.Add($"old={old}");
        }

        if (Subscription is var (hash, since))
        {
            words.Add($"topics={hash}@{since}");
        }

        words.AddRange(Skips.Select(static skip => $"{Skipped}{skip.Key}={skip.Value.Count}@{skip.Value.TimeMs}"));
        return words.Count == 0 ? "" : Start + string.Join(' ', words);
    }

    private static long? NumberOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : null;

    private CommitNote With(string name, long number, long timeMs) => name switch
    {
        "topics" => this with { Subscription = (number, timeMs) },
        _ when name.StartsWith(Skipped, StringComparison.Ordinal) => WithSkip(name[Skipped.Length..], number, timeMs),
        _ => this,
    };
}

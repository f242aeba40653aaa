using System.Globalization;

namespace Barnabas.Storage.Segments;

/// <summary>
/// A fact for the next start, in the name of a file: see docs/design/storage.md. The name ends in <c>.deleted</c>, so Apache Kafka and earlier releases
/// remove the file, and it cannot outlive a run of software that does not keep it true. Only the journal's notes lack that ending, because
/// operators remove such files as garbage, and because other software refuses a directory that has a journal.
/// </summary>
internal readonly record struct LogNote(
    NoteKind Kind, long Offset, long Bytes = 0, Guid Id = default, long From = 0, int Epoch = 0, bool IsSuspect = false)
{
    private const string TopicPrefix = "topic-";
    private const string HomePrefix = "home-";
    private const string AfterPrefix = "after-";
    private const string HolePrefix = "hole-";
    private const string ChainPrefix = "chain-";
    private const string BelowPrefix = "below-";
    private const string DroppedPrefix = "dropped-";
    private const string EmptiedPrefix = "emptied-";
    private const string ResumePrefix = "resume-";
    private const string GapPrefix = "gap-";
    private const string JournalPrefix = "journal-";
    private const string ReleasedPrefix = "released-";
    private const string ArrivedPrefix = "arrived-";

    /// <summary>The time of a note of <see cref="NoteKind.Arrived"/>, which has no bytes.</summary>
    public long TimeMs => Bytes;

    /// <summary>Whether this note says what the journal's entries with its id mean.</summary>
    public bool IsOfJournal => Kind is NoteKind.Journal or NoteKind.Released;

    public string FileName => Kind switch
    {
        NoteKind.Topic => $"{TopicPrefix}{Id:N}",
        NoteKind.Home => $"{HomePrefix}{Id:N}",
        NoteKind.After => LogFileNames.Of(Offset, string.Create(CultureInfo.InvariantCulture, $".{AfterPrefix}{Bytes}")),
        NoteKind.Hole => LogFileNames.Of(Offset, string.Create(CultureInfo.InvariantCulture, $".{HolePrefix}{From}")),
        NoteKind.Chain => LogFileNames.Of(Offset, string.Create(CultureInfo.InvariantCulture, $".{ChainPrefix}{From}-{Bytes}")),
        NoteKind.Resume => LogFileNames.Of(Offset, string.Create(CultureInfo.InvariantCulture, $".{ResumePrefix}{From}-{Bytes}")),
        NoteKind.Gap => LogFileNames.Of(Offset, string.Create(CultureInfo.InvariantCulture, $".{GapPrefix}{From}-{Bytes}")),
        NoteKind.Journal => LogFileNames.Of(Offset, $".{JournalPrefix}{Id:N}"),
        NoteKind.Released => LogFileNames.Of(Offset, $".{ReleasedPrefix}{Id:N}"),
        NoteKind.Arrived => LogFileNames.Of(Offset, string.Create(CultureInfo.InvariantCulture, $".{ArrivedPrefix}{From}-{TimeMs}")),
        NoteKind.Unchecked => LogFileNames.Of(Offset, IsSuspect ? ".suspect" : ".unchecked"),
        NoteKind.Cut => LogFileNames.Of(Offset, ".cut"),
        NoteKind.Reset => LogFileNames.Of(Offset, ".reset"),
        NoteKind.Void => LogFileNames.Of(Offset, ".void"),
        NoteKind.Start => LogFileNames.Of(Offset, ".start"),
        NoteKind.Below when Epoch < 0 => LogFileNames.Of(Offset, ".below"),
        NoteKind.Below => LogFileNames.Of(Offset, string.Create(CultureInfo.InvariantCulture, $".{BelowPrefix}{Epoch}")),
        NoteKind.Committed => LogFileNames.Of(Offset, ".committed"),
        NoteKind.Dropped => LogFileNames.Of(Offset, string.Create(CultureInfo.InvariantCulture, $".{DroppedPrefix}{From}-{Epoch}")),
        NoteKind.Emptied => LogFileNames.Of(Offset, string.Create(CultureInfo.InvariantCulture, $".{EmptiedPrefix}{From}-{Epoch}")),
        NoteKind.Handover => LogFileNames.Of(Offset, ".handover"),
        NoteKind.Aligned => LogFileNames.Of(Offset, ".aligned"),
        NoteKind.Moved => LogFileNames.Of(Offset, ".moved"),
        NoteKind.Lost => LogFileNames.Of(Offset, ".lost"),
        _ => LogFileNames.Of(Offset, ".flushed"),
    } + (IsOfJournal ? "" : LogFileNames.Deleted);

    /// <summary>Whether this announces a change that has not been finished.</summary>
    public bool IsAnnouncement => Kind is NoteKind.Cut or NoteKind.Reset;

    /// <summary>Whether this tells how the log came to start at the offset. It counts only while the log starts there.</summary>
    public bool IsOfStart => Kind is NoteKind.Dropped or NoteKind.Emptied;

    public static LogNote OfTopic(Guid topicId) => new(NoteKind.Topic, 0, Id: topicId);

    public static LogNote OfHome(Guid directoryId) => new(NoteKind.Home, 0, Id: directoryId);

    public static LogNote OfArrival(long baseOffset, long fromMs, long timeMs) => new(NoteKind.Arrived, baseOffset, timeMs, From: fromMs);

    /// <summary>Says that the unchecked records of a segment were found damaged. It is removed with the segment's other note of that kind.</summary>
    public static LogNote OfSuspect(long baseOffset) => new(NoteKind.Unchecked, baseOffset, IsSuspect: true);

    /// <summary>Returns null if the name is not that of a note.</summary>
    public static LogNote? Parse(string name)
    {
        if (!name.EndsWith(LogFileNames.Deleted, StringComparison.Ordinal))
        {
            return ParseOfJournal(name);
        }

        ReadOnlySpan<char> text = name.AsSpan(..^LogFileNames.Deleted.Length);
        if (text.StartsWith(TopicPrefix, StringComparison.Ordinal))
        {
            return Guid.TryParseExact(text[TopicPrefix.Length..], "N", out Guid topicId) ? OfTopic(topicId) : null;
        }

        if (text.StartsWith(HomePrefix, StringComparison.Ordinal))
        {
            return Guid.TryParseExact(text[HomePrefix.Length..], "N", out Guid directoryId) ? OfHome(directoryId) : null;
        }

        if (!LogFileNames.TryParseOffset(name, out long offset))
        {
            return null;
        }

        ReadOnlySpan<char> fact = text[(text.IndexOf('.') + 1)..];
        if (fact.StartsWith(AfterPrefix, StringComparison.Ordinal))
        {
            return long.TryParse(fact[AfterPrefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out long bytes)
                ? new LogNote(NoteKind.After, offset, bytes)
                : null;
        }

        if (fact.StartsWith(HolePrefix, StringComparison.Ordinal))
        {
            return long.TryParse(fact[HolePrefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out long from)
                ? new LogNote(NoteKind.Hole, offset, From: from)
                : null;
        }

        if (fact.StartsWith(ChainPrefix, StringComparison.Ordinal))
        {
            return PairIn(fact) is var (from, size) ? new LogNote(NoteKind.Chain, offset, size, From: from) : null;
        }

        if (fact.StartsWith(BelowPrefix, StringComparison.Ordinal))
        {
            return int.TryParse(fact[BelowPrefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out int epoch)
                ? new LogNote(NoteKind.Below, offset, Epoch: epoch)
                : null;
        }

        if (fact.StartsWith(ResumePrefix, StringComparison.Ordinal))
        {
            return PairIn(fact) is (var from, <= int.MaxValue and var size) ? new LogNote(NoteKind.Resume, offset, size, From: from) : null;
        }

        if (fact.StartsWith(GapPrefix, StringComparison.Ordinal))
        {
            return PairIn(fact) is var (from, size) ? new LogNote(NoteKind.Gap, offset, size, From: from) : null;
        }

        if (fact.StartsWith(ArrivedPrefix, StringComparison.Ordinal))
        {
            return PairIn(fact) is var (fromMs, timeMs) ? OfArrival(offset, fromMs, timeMs) : null;
        }

        bool isDropped = fact.StartsWith(DroppedPrefix, StringComparison.Ordinal);
        if (isDropped || fact.StartsWith(EmptiedPrefix, StringComparison.Ordinal))
        {
            return PairIn(fact) is (var from, <= int.MaxValue and var epoch)
                ? new LogNote(isDropped ? NoteKind.Dropped : NoteKind.Emptied, offset, From: from, Epoch: (int)epoch)
                : null;
        }

        return fact switch
        {
            "cut" => new LogNote(NoteKind.Cut, offset),
            "reset" => new LogNote(NoteKind.Reset, offset),
            "void" => new LogNote(NoteKind.Void, offset),
            "flushed" => new LogNote(NoteKind.Flushed, offset),
            "unchecked" => new LogNote(NoteKind.Unchecked, offset),
            "suspect" => OfSuspect(offset),
            "start" => new LogNote(NoteKind.Start, offset),
            "below" => new LogNote(NoteKind.Below, offset, Epoch: -1),
            "committed" => new LogNote(NoteKind.Committed, offset),
            "handover" => new LogNote(NoteKind.Handover, offset),
            "aligned" => new LogNote(NoteKind.Aligned, offset),
            "moved" => new LogNote(NoteKind.Moved, offset),
            "lost" => new LogNote(NoteKind.Lost, offset),
            _ => null,
        };
    }

    /// <summary>
    /// Returns null unless the name is that of a journal's note. In format 10, that name ended in <c>.deleted</c>. Only
    /// the replay needs such a note, and the load then deletes it like any leftover.
    /// </summary>
    public static LogNote? ParseOfJournal(string name)
    {
        if (!LogFileNames.TryParseOffset(name, out long offset))
        {
            return null;
        }

        ReadOnlySpan<char> fact = name.AsSpan(name.IndexOf('.') + 1);
        if (fact.EndsWith(LogFileNames.Deleted, StringComparison.Ordinal))
        {
            fact = fact[..^LogFileNames.Deleted.Length];
        }

        bool isReleased = fact.StartsWith(ReleasedPrefix, StringComparison.Ordinal);
        string prefix = isReleased ? ReleasedPrefix : JournalPrefix;
        return fact.StartsWith(prefix, StringComparison.Ordinal) && Guid.TryParseExact(fact[prefix.Length..], "N", out Guid id)
            ? new LogNote(isReleased ? NoteKind.Released : NoteKind.Journal, offset, Id: id)
            : null;
    }

    private static (long, long)? PairIn(ReadOnlySpan<char> fact) => fact.ToString().Split('-') is [_, var left, var right]
        && long.TryParse(left, NumberStyles.None, CultureInfo.InvariantCulture, out long first)
        && long.TryParse(right, NumberStyles.None, CultureInfo.InvariantCulture, out long second)
            ? (first, second)
            : null;
}

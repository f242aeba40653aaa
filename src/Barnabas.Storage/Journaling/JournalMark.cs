using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Journaling;

/// <summary>The end of a log at one moment.</summary>
/// <param name="Segment">The active segment.</param>
/// <param name="Bytes">The size of that segment.</param>
/// <param name="End">The log end offset.</param>
/// <param name="Truncations">How often the log had been cut. After another cut, the mark means nothing.</param>
internal sealed record JournalMark(LogSegment Segment, int Bytes, long End, int Truncations)
{
    /// <summary>Whether another mark is in the same segment, without a cut between the two.</summary>
    public bool IsContinuedBy(JournalMark other) => Segment == other.Segment && Truncations == other.Truncations;
}

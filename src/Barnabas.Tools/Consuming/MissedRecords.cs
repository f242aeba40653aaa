using System.Collections.Concurrent;
using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Consuming;

/// <summary>Tells of records that are deleted before <c>barnabas consume</c> reaches them. Owned by one run.</summary>
/// <param name="error">Receives a line for each gap.</param>
/// <param name="promised">What the output has to contain, or null if it has no end.</param>
internal sealed class MissedRecords(TextWriter error, ConsumeRange? promised) : ResetPolicy(AutoOffsetReset.Earliest)
{
    private readonly ConcurrentQueue<PositionReset> _resets = new();
    private bool _isIncomplete;

    /// <summary>May be set before the consumer is given partitions to read.</summary>
    public ConsumeRange? Promised { get; set; } = promised;

    public override void OnReset(PositionReset reset)
    {
        if (reset.Cause != ResetCause.NoOffset && (Promised is null || reset.From < Promised.Ends.GetValueOrDefault(reset.Partition)))
        {
            _resets.Enqueue(reset);
        }
    }

    /// <summary>Call before the records of a poll are printed.</summary>
    /// <exception cref="ToolException">The range's offsets now mean other records.</exception>
    public void Report()
    {
        while (_resets.TryDequeue(out PositionReset? reset))
        {
            if (reset.Cause == ResetCause.OutOfRange && reset.From < reset.To)
            {
                error.WriteLine($"Offsets {reset.From} to {reset.To - 1} of {reset.Partition} were deleted before they were read.");

                // A group may have been behind the log's start before this run.
                _isIncomplete |= reset.To > Promised?.Starts[reset.Partition];
                continue;
            }

            string cause = $"{reset.Partition} has been truncated or created again";
            if (Promised is not null)
            {
                throw new ToolException($"The output is incomplete, because {cause}.");
            }

            error.WriteLine($"{cause}, so it is read from offset {reset.To}.");
        }
    }

    /// <exception cref="ToolException">A part of the range is missing.</exception>
    public void RequireNone()
    {
        Report();
        if (_isIncomplete)
        {
            throw new ToolException("The output is incomplete, because records were deleted meanwhile.");
        }
    }
}

using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Metadata.Control;

namespace Barnabas.Broker.Sharing;

/// <summary>What the host of a <see cref="SharePartitionLeader"/> has to do after an event.</summary>
internal record struct LeaderEffects
{
    public bool Loads { get; set; }

    public bool Verifies { get; set; }

    /// <summary>Reported before the write begins, so that no failure can drop records without a trace.</summary>
    public List<GivenUp>? Dropped { get; set; }

    public ShareStateWrite? Write { get; set; }

    /// <summary>They get the outcome of <see cref="Write"/>, or the reason of <see cref="Closure"/>.</summary>
    public List<TaskCompletionSource<ApiError>>? Acknowledgements { get; set; }

    public RecordRange? DeadLetters { get; set; }

    public WaitingFetch? Woken { get; set; }

    /// <summary>Set once, when the leader closes.</summary>
    public (ApiError Reason, List<WaitingFetch> Fetches)? Closure { get; set; }

    public readonly bool IsEmpty =>
        this is { Loads: false, Verifies: false, Dropped: null, Write: null, DeadLetters: null, Woken: null, Closure: null };
}

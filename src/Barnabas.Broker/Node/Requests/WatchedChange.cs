using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Requests;

/// <summary>What the observer of a request that can change the cluster needs besides its messages. Owned by the request.</summary>
/// <param name="Observer">Sees the request before its response is sent.</param>
/// <param name="Before">The metadata when the request arrived.</param>
internal sealed record WatchedChange(IChangeObserver Observer, MetadataImage Before)
{
    /// <summary>The offsets that a reset or a deletion replaces. Set by the handler.</summary>
    public Dictionary<(string Topic, int Partition), long?>? OldOffsets { get; set; }

    /// <summary>The delegation token that the request names by its secret. Set by the controller's handler.</summary>
    public string? TokenId { get; set; }
}

using Barnabas.Metadata.Images;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Publishing;

/// <summary>
/// Keeps an exception in one subscriber from stopping the metadata loop, and the node with it. The subscriber gets the missed changes again with the next
/// change. Only the first change has to succeed: a node must not start with defaults in place of its settings. Runs on the metadata loop.
/// </summary>
internal sealed partial class GuardedPublisher(IMetadataPublisher subscriber, ILogger logger) : IMetadataPublisher
{
    private bool _hasStarted;

    /// <summary>The last image that the subscriber has applied, while it is behind.</summary>
    private volatile MetadataImage? _stuckAt;

    /// <summary>Whether the subscriber waits for the next change. An idle cluster has none, so an empty one has to be published. Thread-safe.</summary>
    public bool IsBehind => _stuckAt is not null;

    public void OnMetadataChange(MetadataChange change)
    {
        try
        {
            subscriber.OnMetadataChange(_stuckAt is null ? change : ImageDifference.Between(_stuckAt, change.Image));
            (_hasStarted, _stuckAt) = (true, null);
        }
        catch (Exception failure) when (_hasStarted)
        {
            _stuckAt ??= change.Delta.Image;
            LogFailed(failure, subscriber.GetType().Name, change.Image.Provenance.LastOffset);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "{Subscriber} could not apply the metadata at offset {Offset}, and will retry. If this repeats, restart the node and please report it")]
    private partial void LogFailed(Exception failure, string subscriber, long offset);
}

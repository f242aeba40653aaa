using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// Passes the metadata on to a broker's partitions, and everything built on them, only while it describes this process. The metadata on a restarted broker's
/// disk is stale: it may name the broker as the leader of a partition that others lead by now. The registration ends every leadership of the earlier
/// incarnation that must not continue, so the gate opens with it. It closes for good when another process takes the id, because the roles after that are the
/// successor's. Runs on the metadata loop.
/// </summary>
/// <param name="own">Must have seen each change before the gate does.</param>
/// <param name="waits">False for a dedicated controller, which has no broker to register.</param>
internal sealed class RegistrationGate(OwnRegistration own, bool waits)
{
    private readonly Lock _gate = new();
    private bool _isOpen = !waits;
    private bool _isClosed;

    /// <summary>The change that opened the gate, and the whole metadata that subscribers get in its place.</summary>
    private (MetadataChange Change, MetadataChange Whole)? _opening;

    public IMetadataPublisher Before(IMetadataPublisher subscriber) => new Gated(this, subscriber);

    /// <summary>When this returns, no subscriber behind the gate is running, and none will again. Thread-safe.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }
    }

    private void Pass(MetadataChange change, IMetadataPublisher subscriber)
    {
        lock (_gate)
        {
            if (_isClosed || own.IsReplaced || (!_isOpen && own.Epoch == OwnRegistration.NoEpoch))
            {
                return;
            }

            if (!_isOpen)
            {
                (_opening, _isOpen) = ((change, WholeImage.AsChange(change.Image)), true);
            }
            else if (!ReferenceEquals(_opening?.Change, change))
            {
                _opening = null;
            }

            subscriber.OnMetadataChange(_opening?.Whole ?? change);
        }
    }

    internal sealed record Gated(RegistrationGate Gate, IMetadataPublisher Subscriber) : IMetadataPublisher
    {
        public void OnMetadataChange(MetadataChange change) => Gate.Pass(change, Subscriber);
    }
}

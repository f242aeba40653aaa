using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Membership;

/// <summary>
/// Passes the metadata on to the partitions of a broker, and to all that builds on them, only while it is about this process. What a restarted broker has on its
/// disk is old: it may name the broker as the leader of a partition that others lead by now. The registration ends every leadership of the earlier incarnation, so
/// the gate opens with it. It closes for good when another process takes the id, because the roles after that are the successor's. Runs on the metadata loop.
/// </summary>
/// <param name="own">Must have seen each change before the gate does.</param>
/// <param name="waits">False if there is no registration to wait for: the metadata of a single node is always current, and a dedicated controller has no broker.</param>
/// <param name="parts">They begin with everything in one change.</param>
internal sealed class RegistrationGate(OwnRegistration own, bool waits, params IMetadataPublisher[] parts) : IMetadataPublisher
{
    private bool _isOpen = !waits;

    public void OnMetadataChange(MetadataChange change)
    {
        if (own.IsReplaced || (!_isOpen && own.Epoch == OwnRegistration.NoEpoch))
        {
            return;
        }

        if (!_isOpen)
        {
            (change, _isOpen) = (WholeImage.AsChange(change.Image), true);
        }

        foreach (var part in parts)
        {
            part.OnMetadataChange(change);
        }
    }
}

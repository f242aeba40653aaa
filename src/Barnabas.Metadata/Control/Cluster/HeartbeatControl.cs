using System.Collections.Immutable;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Control.Cluster;

/// <summary>
/// Decides what a broker's heartbeat leads to: unfencing, fencing, controlled shutdown or nothing (KIP-631). The image is the state; the controller's
/// loop owns the sessions.
/// </summary>
internal sealed class HeartbeatControl(ControllerOptions options, BrokerSessions sessions, PartitionLeadership leadership)
{
    private const sbyte Fence = 1;
    private const sbyte Unfence = -1;
    private const sbyte InControlledShutdown = 1;

    private enum BrokerState
    {
        Fenced,
        Unfenced,
        ControlledShutdown,
        ShutdownNow,
    }

    public ControllerResult<BrokerHeartbeatResponse> Heartbeat(MetadataImage image, BrokerHeartbeatRequest request, ControllerContext context)
    {
        BrokerRegistration? broker = image.Cluster.Broker(request.BrokerId);
        if (broker is null || broker.Epoch != request.BrokerEpoch)
        {
            return ControllerResults.Reply(new BrokerHeartbeatResponse { ErrorCode = ErrorCode.StaleBrokerEpoch });
        }

        var records = new List<VersionedRecord>();
        RemoveFailedDirectories(image, broker, request, records);
        if (records.Count > 0)
        {
            image = image.After(records);
        }

        BrokerState current = broker.Fenced ? BrokerState.Fenced : broker.InControlledShutdown ? BrokerState.ControlledShutdown : BrokerState.Unfenced;
        BrokerState next = Next(image, broker, current, request);
        switch (next)
        {
            case BrokerState.ShutdownNow when !broker.Fenced:
                leadership.RemoveStoppingBroker(image, broker.Id, records);
                records.Add(Fencing(broker));
                break;
            case BrokerState.Fenced when !broker.Fenced:
                AddFence(image, broker, records);
                break;
            case BrokerState.Unfenced when broker.Fenced:
                records.Add(Change(new BrokerRegistrationChangeRecord { BrokerId = broker.Id, BrokerEpoch = broker.Epoch, Fenced = Unfence }, 0));
                leadership.AddBroker(image, broker.Id, records);
                break;
            case BrokerState.ControlledShutdown when current != BrokerState.ControlledShutdown:
                records.Add(Change(
                    new BrokerRegistrationChangeRecord { BrokerId = broker.Id, BrokerEpoch = broker.Epoch, InControlledShutdown = InControlledShutdown }, 1));
                leadership.RemoveBroker(image, broker.Id, records);
                sessions.StartControlledShutdown(broker.Id, context.NextOffset + records.Count - 1);
                break;
            case BrokerState.ControlledShutdown when leadership.LeadsAny(image, broker.Id):
                // The former controller has committed only the first batches of the decision above.
                leadership.RemoveBroker(image, broker.Id, records);
                sessions.StartControlledShutdown(broker.Id, context.NextOffset + records.Count - 1);
                break;
        }

        AddCordonedDirectories(image, broker, request, records);
        if (next == BrokerState.ShutdownNow)
        {
            // The broker is about to exit, and its next incarnation need not wait for the session to expire.
            sessions.Remove(broker.Id);
        }
        else
        {
            sessions.Touch(broker.Id, context.MonotonicMs, request.CurrentMetadataOffset);
            if (context.AwaitsCommit)
            {
                sessions.Hold(broker.Id, context.NextOffset + records.Count);
            }
        }

        return ControllerResults.InBatches(records, new BrokerHeartbeatResponse
        {
            IsCaughtUp = request.CurrentMetadataOffset >= broker.Epoch,
            IsFenced = next is BrokerState.Fenced or BrokerState.ShutdownNow,
            ShouldShutDown = next == BrokerState.ShutdownNow,
        });
    }

    /// <summary>Fences the first broker whose session has timed out. Only one at a time, so that each decision sees the previous one.</summary>
    public ControllerResult<bool> FenceStaleBroker(MetadataImage image, ControllerContext context)
    {
        foreach (BrokerRegistration broker in image.Cluster.Brokers.Values)
        {
            if (!broker.Fenced && !IsLocal(broker.Id) && !sessions.IsValid(broker.Id, context.MonotonicMs))
            {
                var records = new List<VersionedRecord>();
                AddFence(image, broker, records);
                return ControllerResults.InBatches(records, true);
            }
        }

        return ControllerResults.Reply(false);
    }

    /// <summary>Fences a broker whose process has exited. Its next incarnation need not wait for the session to expire.</summary>
    public ControllerResult<bool> FenceEndedBroker(MetadataImage image, int brokerId, long epoch)
    {
        var records = new List<VersionedRecord>();
        if (image.Cluster.Broker(brokerId) is { Fenced: false } broker && broker.Epoch == epoch)
        {
            AddFence(image, broker, records);
            sessions.Remove(brokerId);
        }

        return ControllerResults.InBatches(records, true);
    }

    private static VersionedRecord Change(BrokerRegistrationChangeRecord record, short version) => new(record, version);

    private static VersionedRecord Fencing(BrokerRegistration broker) =>
        Change(new BrokerRegistrationChangeRecord { BrokerId = broker.Id, BrokerEpoch = broker.Epoch, Fenced = Fence }, 0);

    private static void AddCordonedDirectories(
        MetadataImage image,
        BrokerRegistration broker,
        BrokerHeartbeatRequest request,
        List<VersionedRecord> records)
    {
        if (image.Features.MetadataVersion.SupportsCordonedDirectories && request.CordonedLogDirs is { } cordoned
            && !(broker.CordonedDirectories is { } known && known.ToHashSet().SetEquals(cordoned)))
        {
            records.Add(Change(
                new BrokerRegistrationChangeRecord { BrokerId = broker.Id, BrokerEpoch = broker.Epoch, CordonedLogDirs = [.. cordoned] }, 3));
        }
    }

    /// <summary>
    /// Removes the directories that have failed since the last heartbeat from the registration (KIP-858). They come back when the broker registers again. A
    /// broker with no directories left stops by itself.
    /// </summary>
    private void RemoveFailedDirectories(MetadataImage image, BrokerRegistration broker, BrokerHeartbeatRequest request, List<VersionedRecord> records)
    {
        ImmutableArray<Guid> left = broker.Directories.RemoveRange(request.OfflineLogDirs);
        if (left.Length < broker.Directories.Length && image.Features.MetadataVersion.SupportsDirectoryAssignment)
        {
            leadership.RemoveDirectories(image, broker.Id, request.OfflineLogDirs, records);
            if (!left.IsEmpty)
            {
                records.Add(Change(new BrokerRegistrationChangeRecord { BrokerId = broker.Id, BrokerEpoch = broker.Epoch, LogDirs = [.. left] }, 2));
            }
        }
    }

    private BrokerState Next(MetadataImage image, BrokerRegistration broker, BrokerState current, BrokerHeartbeatRequest request)
    {
        switch (current)
        {
            case BrokerState.Fenced when request.WantShutDown:
                return BrokerState.ShutdownNow;
            case BrokerState.Fenced:
                // A broker's epoch is no lower than the offset of its registration, so a broker that has read this far has seen itself registered.
                return !request.WantFence && request.CurrentMetadataOffset >= broker.Epoch ? BrokerState.Unfenced : BrokerState.Fenced;
            case BrokerState.Unfenced when request.WantFence:
                return request.WantShutDown ? BrokerState.ShutdownNow : BrokerState.Fenced;
            case BrokerState.Unfenced when request.WantShutDown:
                return !leadership.IsSingleNode(image, broker.Id) && leadership.LeadsAny(image, broker.Id)
                    ? BrokerState.ControlledShutdown
                    : BrokerState.ShutdownNow;
            case BrokerState.ControlledShutdown:
                return leadership.LeadsAny(image, broker.Id) || LowestActiveOffset(image) < sessions.ControlledShutdownOffset(broker.Id)
                    ? BrokerState.ControlledShutdown
                    : BrokerState.ShutdownNow;
            default:
                return current;
        }
    }

    /// <summary>
    /// Whether the broker is in this process. Then it lives exactly as long as this code runs, and has read whatever is committed, so it needs no heartbeats.
    /// </summary>
    private bool IsLocal(int brokerId) => options.IsCombined && brokerId == options.NodeId;

    /// <summary>How far the slowest active broker has read the metadata log. Every active broker knows the leaders as of this offset.</summary>
    private long LowestActiveOffset(MetadataImage image) => image.Cluster.Brokers.Values
        .Where(b => image.Cluster.IsActive(b.Id) && !IsLocal(b.Id))
        .Select(b => sessions.MetadataOffset(b.Id))
        .DefaultIfEmpty(long.MaxValue)
        .Min();

    private void AddFence(MetadataImage image, BrokerRegistration broker, List<VersionedRecord> records)
    {
        leadership.RemoveBroker(image, broker.Id, records);
        records.Add(Fencing(broker));
    }
}

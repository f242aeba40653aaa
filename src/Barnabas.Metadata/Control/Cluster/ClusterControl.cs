using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Cluster;

/// <summary>
/// Decides on broker and controller registrations (KIP-631, KIP-919). The image is the state; the controller's loop owns the sessions.
/// </summary>
internal sealed class ClusterControl(ControllerOptions options, BrokerSessions sessions, PartitionLeadership leadership, ClockEpochs epochs)
{
    public ControllerResult<BrokerRegistrationResponse> Register(MetadataImage image, BrokerRegistrationRequest request, ControllerContext context)
    {
        BrokerRegistration? existing = image.Cluster.Broker(request.BrokerId);
        ErrorCode error = Check(image, request, existing, context);
        if (error != ErrorCode.None)
        {
            return ControllerResults.Reply(new BrokerRegistrationResponse { ErrorCode = error });
        }

        var records = new List<VersionedRecord>();
        MetadataVersion version = image.Features.MetadataVersion;
        bool isSameIncarnation = existing?.IncarnationId == request.IncarnationId;
        if (!isSameIncarnation)
        {
            epochs.OnStart(context.NowMs);
            leadership.RemoveRestartedBroker(image, request.BrokerId, existing?.Epoch == request.PreviousBrokerEpoch, request.LogDirs, records);
        }

        var record = new RegisterBrokerRecord
        {
            BrokerId = request.BrokerId,
            IncarnationId = request.IncarnationId,
            BrokerEpoch = isSameIncarnation ? existing!.Epoch : context.NextOffset + records.Count,
            Fenced = !isSameIncarnation || existing!.Fenced,
            InControlledShutdown = isSameIncarnation && existing!.InControlledShutdown,
            IsMigratingZkBroker = request.IsMigratingZkBroker,
            Rack = request.Rack,
            EndPoints = [.. request.Listeners.Select(l => new RegisterBrokerRecord.BrokerEndpoint
            {
                Name = l.Name,
                Host = l.Host,
                Port = l.Port,
                SecurityProtocol = l.SecurityProtocol,
            })],
            Features = [.. request.Features.DistinctBy(f => f.Name).Select(f => new RegisterBrokerRecord.BrokerFeature
            {
                Name = f.Name,
                MinSupportedVersion = f.MinSupportedVersion,
                MaxSupportedVersion = f.MaxSupportedVersion,
            })],
            LogDirs = version.SupportsDirectoryAssignment ? request.LogDirs : [],
        };
        records.Add(new VersionedRecord(record, version.RegisterBrokerRecordVersion));
        if (!isSameIncarnation)
        {
            // The session begins with the first heartbeat.
            sessions.Remove(request.BrokerId);
        }

        return ControllerResults.InBatches(records, new BrokerRegistrationResponse { BrokerEpoch = record.BrokerEpoch });
    }

    public ControllerResult<UnregisterBrokerResponse> Unregister(MetadataImage image, UnregisterBrokerRequest request)
    {
        if (image.Cluster.Broker(request.BrokerId) is not { } broker)
        {
            return ControllerResults.Reply(new UnregisterBrokerResponse
            {
                ErrorCode = ErrorCode.BrokerIdNotRegistered,
                ErrorMessage = $"Broker ID {request.BrokerId} is not currently registered",
            });
        }

        var records = new List<VersionedRecord>();
        leadership.RemoveBroker(image, broker.Id, records);
        records.Add(new VersionedRecord(new UnregisterBrokerRecord { BrokerId = broker.Id, BrokerEpoch = broker.Epoch }, 0));
        sessions.Remove(broker.Id);
        return ControllerResults.InBatches(records, new UnregisterBrokerResponse());
    }

    public static ControllerResult<ControllerRegistrationResponse> RegisterController(MetadataImage image, ControllerRegistrationRequest request)
    {
        if (!image.Features.MetadataVersion.SupportsControllerRegistration)
        {
            return ControllerResults.Reply(new ControllerRegistrationResponse
            {
                ErrorCode = ErrorCode.UnsupportedVersion,
                ErrorMessage = "The current MetadataVersion is too old to support controller registrations.",
            });
        }

        var record = new RegisterControllerRecord
        {
            ControllerId = request.ControllerId,
            IncarnationId = request.IncarnationId,
            ZkMigrationReady = request.ZkMigrationReady,
            EndPoints = [.. request.Listeners.Select(l => new RegisterControllerRecord.ControllerEndpoint
            {
                Name = l.Name,
                Host = l.Host,
                Port = l.Port,
                SecurityProtocol = l.SecurityProtocol,
            })],
            Features = [.. request.Features.DistinctBy(f => f.Name).Select(f => new RegisterControllerRecord.ControllerFeature
            {
                Name = f.Name,
                MinSupportedVersion = f.MinSupportedVersion,
                MaxSupportedVersion = f.MaxSupportedVersion,
            })],
        };
        return ControllerResults.Of([new VersionedRecord(record, 0)], new ControllerRegistrationResponse());
    }

    /// <summary>Why the cluster's metadata.version does not allow unregistering controllers, if it does not.</summary>
    public static ApiError CheckControllerUnregistration(MetadataImage image) => image.Features.MetadataVersion.SupportsControllerUnregistration
        ? ApiError.None
        : new(ErrorCode.UnsupportedVersion, $"Unregistering controllers needs metadata.version 4.4-IV2, but the cluster has {image.Features.MetadataVersion}.");

    /// <summary>Forgets a controller, whose supported features then no longer hold back an upgrade (KIP-1312). The voters stay as they are.</summary>
    public ControllerResult<UnregisterControllerResponse> UnregisterController(MetadataImage image, UnregisterControllerRequest request)
    {
        int id = request.ControllerId;
        ApiError error = CheckControllerUnregistration(image) is { IsFailure: true } tooOld ? tooOld
            : id == options.NodeId ? new(ErrorCode.InvalidRequest, $"Controller {id} is the active controller. Stop it before you unregister it.")
            : !image.Cluster.Controllers.ContainsKey(id) ? new(ErrorCode.ControllerIdNotRegistered, $"Controller ID {id} is not currently registered.")
            : ApiError.None;
        return error.IsFailure
            ? ControllerResults.Reply(new UnregisterControllerResponse { ErrorCode = error.Code, ErrorMessage = error.Message })
            : ControllerResults.Of([new VersionedRecord(new UnregisterControllerRecord { ControllerId = id }, 0)], new UnregisterControllerResponse());
    }

    private ErrorCode Check(MetadataImage image, BrokerRegistrationRequest request, BrokerRegistration? existing, ControllerContext context)
    {
        if (request.ClusterId != options.ClusterId)
        {
            return ErrorCode.InconsistentClusterId;
        }

        if (existing is not null && existing.IncarnationId != request.IncarnationId
            && (existing.IncarnationId == options.LocalIncarnation || (sessions.IsValid(request.BrokerId, context.MonotonicMs) && !HasExited(existing, request))))
        {
            return ErrorCode.DuplicateBrokerRegistration;
        }

        // Before the metadata is copied from ZooKeeper, a broker in KRaft mode would find that none of its logs belongs to a topic.
        if (request.IsMigratingZkBroker ? !(options.IsMigrating && image.Features.UsesZooKeeper) : image.Features.Migration == MigrationState.Waiting)
        {
            return ErrorCode.BrokerIdNotRegistered;
        }

        if (image.Features.MetadataVersion.SupportsDirectoryAssignment && !AreDirectoriesValid(image, request))
        {
            return ErrorCode.InvalidRegistration;
        }

        if (!request.Features.Exists(f => f.Name == FeatureName.MetadataVersion))
        {
            return ErrorCode.InvalidRegistration;
        }

        return SupportsFinalizedFeatures(image, request) ? ErrorCode.None : ErrorCode.UnsupportedVersion;
    }

    /// <summary>
    /// Whether a broker's previous incarnation has certainly exited, so that the new one need not wait for its session to expire. That is so if it ran in this
    /// process, announced its shutdown, or left its epoch on disk in a clean shutdown, as the last broker of a stopped cluster does.
    /// </summary>
    private bool HasExited(BrokerRegistration earlier, BrokerRegistrationRequest request) =>
        (options.IsCombined && request.BrokerId == options.NodeId) || earlier.InControlledShutdown || request.PreviousBrokerEpoch == earlier.Epoch;

    private static bool AreDirectoriesValid(MetadataImage image, BrokerRegistrationRequest request) =>
        request.LogDirs.Count > 0
        && !request.LogDirs.Exists(KafkaUuid.IsReserved)
        && request.LogDirs.Distinct().Count() == request.LogDirs.Count
        && !image.Cluster.Brokers.Values.Any(b => b.Id != request.BrokerId && request.LogDirs.Exists(d => b.Directories.Contains(d)));

    private static bool SupportsFinalizedFeatures(MetadataImage image, BrokerRegistrationRequest request)
    {
        Dictionary<string, VersionRange> supported = request.Features
            .DistinctBy(f => f.Name)
            .ToDictionary(f => f.Name, f => new VersionRange(f.MinSupportedVersion, f.MaxSupportedVersion), StringComparer.Ordinal);
        return image.Features.Levels.All(level => level.Value == 0 || supported.GetValueOrDefault(level.Key).Contains(level.Value));
    }
}

using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Membership;

/// <summary>Keeps this broker registered under <c>/brokers/ids</c>, in every new session. Owned by the <see cref="BrokerLoop"/>, except where a member says otherwise.</summary>
internal sealed class BrokerPresence(int brokerId, ZnodeStore store, LogManager logs, BrokerOptions options, ILogger logger)
{
    private readonly string _path = KafkaPaths.Broker(brokerId);
    private readonly Completion _registered = new(options.Threads);
    private readonly HashSet<long> _ownSessions = [];

    /// <summary>The replicas whose state no controller has settled since the start. A new session repeats what the start has found.</summary>
    private readonly HashSet<TopicPartition> _unsettled = [];
    private volatile BrokerRegistrationRequest? _registration;
    private long _firstEpoch;
    private long? _waitingSince;
    private long? _absentSince;
    private int _lostDirectories;
    private int _reportedDirectories;

    /// <summary>The epoch of the latest registration; -1 before the first.</summary>
    public long Epoch { get; private set; } = -1;

    public BrokerRegistrationRequest? Registration => _registration;

    public bool IsRegistered => store.Znodes[_path]?.Owner == store.Session.Id;

    /// <summary>Thread-safe. Completes when a step has registered the broker.</summary>
    public Task RegisterAsync(BrokerRegistrationRequest registration)
    {
        _registration = registration;
        return _registered.Task;
    }

    /// <summary>Thread-safe.</summary>
    public void ReportLostDirectory() => Interlocked.Increment(ref _lostDirectories);

    /// <summary>Two processes must never act as the same broker.</summary>
    public void RequireOwnId()
    {
        if (Epoch >= 0 && store.Znodes[_path] is { } node && !_ownSessions.Contains(node.Owner))
        {
            throw Duplicate();
        }
    }

    public async Task StepAsync()
    {
        if (_registration is not { } registration)
        {
            return;
        }

        _unsettled.RemoveWhere(IsSettled);
        if (store.Znodes[_path] is null)
        {
            if (Epoch < 0 && AwaitsFailover())
            {
                return;
            }

            Endpoint[] endpoints = [.. registration.Listeners.Select(static listener => new Endpoint(listener.Name, listener.Host, listener.Port, listener.SecurityProtocol))];
            _ownSessions.Add(store.Session.Id);
            bool isUncleanStart = (Epoch < 0 || _unsettled.Count > 0) && !logs.HadCleanShutdown;
            long nowMs = options.Time.GetUtcNow().ToUnixTimeMilliseconds();
            byte[] data = BrokerZnode.Write(endpoints, registration.Rack, nowMs, ShortLogs(), isUncleanStart);
            await store.TransactAsync(store.Session.Create(_path, data, CreateMode.Ephemeral)).ConfigureAwait(false);
        }

        if (IsRegistered && store.Znodes[_path]!.Created != Epoch)
        {
            if (Epoch < 0)
            {
                _firstEpoch = store.Znodes[_path]!.Created;
                _unsettled.UnionWith(logs.Logs.Select(static log => log.TopicPartition).Concat(logs.Missing.Keys));
            }

            Epoch = store.Znodes[_path]!.Created;
            logger.Registered(brokerId, Epoch);
            _registered.Complete();
        }
        else if (Epoch < 0)
        {
            WaitForPredecessor();
        }

        if (Volatile.Read(ref _lostDirectories) is var lost && lost > _reportedDirectories)
        {
            byte[] data = ClusterZnodes.WriteDirectoryFailure(brokerId);
            await store.TransactAsync(store.Session.Create($"{KafkaPaths.DirectoryEvents}/log_dir_event_", data, CreateMode.PersistentSequential)).ConfigureAwait(false);
            _reportedDirectories = lost;
        }
    }

    /// <summary>
    /// A broker that has crashed may have lost records, so it has to leave its ISRs before it registers again. A newly elected controller of Apache Kafka would
    /// not notice that it was ever gone.
    /// </summary>
    private bool AwaitsFailover()
    {
        MetadataImage image = store.Reader.Image;
        return !store.Reader.Controller.IsOfQuorum && options.Time.GetElapsedTime(_absentSince ??= options.Time.GetTimestamp()) < store.Session.Timeout
            && image.Topics.ById.Values.Any(topic => topic.Partitions.Any(partition => partition.Isr.Contains(brokerId) && partition.Isr.Any(image.Cluster.IsActive)));
    }

    /// <summary>Whether the replica is out of sync, or a controller that knew of the start has given the partition a leader.</summary>
    private bool IsSettled(TopicPartition id) =>
        store.Reader.Image.Topics.Partition(id.Topic, id.Partition) is not { } partition
        || (!partition.Isr.IsEmpty && !partition.Isr.Contains(brokerId))
        || (partition.Leader >= 0 && store.Znodes[KafkaPaths.State(id.Topic, id.Partition)]?.Modified > _firstEpoch);

    private void WaitForPredecessor()
    {
        if (_waitingSince is null)
        {
            _waitingSince = options.Time.GetTimestamp();
            logger.IdInUse(_path);
        }
        else if (options.Time.GetElapsedTime(_waitingSince.Value) > 2 * store.Session.Timeout)
        {
            throw Duplicate();
        }
    }

    private BrokerStartException Duplicate() => new($"Another process is broker {brokerId}: {_path} in ZooKeeper says where. Stop it, or change broker.id.");

    /// <summary>What the start has found is noted in the logs once they have their roles.</summary>
    private string[] ShortLogs()
    {
        var found = from log in logs.Logs
                    where log.IsLost || (IsStarting(log.TopicPartition) && (log.WasDamaged || logs.LacksCommitted(log)))
                    select log.TopicPartition;
        found = found.Union(logs.Missing.Keys.Where(IsStarting));
        return [.. found.Select(static id => id.ToString()).Order(StringComparer.Ordinal)];

        bool IsStarting(TopicPartition id) => Epoch < 0 || _unsettled.Contains(id);
    }
}

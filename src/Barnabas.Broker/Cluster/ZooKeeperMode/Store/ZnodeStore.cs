using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.ZooKeeper.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Store;

/// <summary>
/// A cluster's metadata in ZooKeeper. Even this node's own changes reach the image only by being read back, so the two cannot drift apart. Owned by one loop;
/// <c>changed</c> is called on any thread when there is something to read. Every call may throw a <see cref="ZooKeeperException"/>.
/// </summary>
internal sealed class ZnodeStore
{
    private readonly ZnodeMirror _mirror = new();
    private readonly ILogger _logger;
    private string[] _errors = [];

    public ZnodeStore(BrokerOptions options, Action changed)
    {
        _logger = options.Logging.CreateLogger<ZnodeStore>();
        Passwords = new(options.Configuration);
        Reader = new(Znodes, Passwords, options.Configuration.DeleteTopicEnable);
        Session = new(options, ZooKeeperSession.AddressOf(options.Configuration), watched =>
        {
            if (watched.Type != EventType.None)
            {
                _mirror.Invalidate(watched.Path);
            }

            changed();
        });
    }

    public ZooKeeperSession Session { get; }

    public PasswordEncoder Passwords { get; }

    public KnownZnodes Znodes => _mirror.Znodes;

    /// <summary>The parsed znodes, as of the last complete refresh.</summary>
    public ZnodeReader Reader { get; }

    /// <summary>The znodes that currently cannot be read, and why.</summary>
    public IReadOnlyList<string> Errors => _errors;

    /// <summary>The version of <c>/controller_epoch</c>, which changes with each election; null before the first.</summary>
    public int? Election => Znodes[KafkaPaths.ControllerEpoch]?.Version;

    /// <summary>Whether a broker has become the controller since a KRaft quorum last wrote to ZooKeeper.</summary>
    public bool HasElectedSinceMigration => !Reader.Controller.IsOfQuorum && Znodes[KafkaPaths.ControllerEpoch]?.Modified > Znodes[KafkaPaths.Migration]?.Modified;

    /// <summary>Reads the changes that ZooKeeper has announced.</summary>
    /// <param name="syncs">Whether to include everything that was written before this call, through any server.</param>
    public async Task RefreshAsync(bool syncs = false)
    {
        await _mirror.RefreshAsync(Session, syncs).ConfigureAwait(false);
        Reader.Read();
        (string[] told, _errors) = (_errors, [.. _mirror.Refusals, .. Reader.Errors]);
        foreach (string error in _errors.Except(told))
        {
            _logger.Unreadable(error);
        }
    }

    /// <summary>Writes changes and reads them back, unless a controller was elected since the given <see cref="Election"/>.</summary>
    public async Task WriteAsync(int election, IEnumerable<ZnodeChange> changes)
    {
        var transactions = new ZnodeOperations(Znodes, Session).Plan(changes);
        foreach (var operations in transactions)
        {
            await SendAsync([Operation.Check(KafkaPaths.ControllerEpoch, election), .. operations]).ConfigureAwait(false);
        }

        if (transactions.Count > 0)
        {
            await RefreshAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Executes one transaction, and reads it back.</summary>
    public async Task TransactAsync(params IReadOnlyList<Operation> operations)
    {
        await SendAsync(operations).ConfigureAwait(false);
        await RefreshAsync().ConfigureAwait(false);
    }

    /// <summary>Makes a node the controller in the next epoch, in place of any other. The claim of a KRaft quorum outlives its session.</summary>
    public Task ClaimAsync(ControllerClaim claim, long nowMs, params IEnumerable<Operation> more)
    {
        byte[] epoch = ClusterZnodes.WriteEpoch(Reader.ControllerEpoch + 1);
        return TransactAsync(
        [
            Election is { } version ? Operation.SetData(KafkaPaths.ControllerEpoch, epoch, version) : Session.Create(KafkaPaths.ControllerEpoch, epoch),
            .. Znodes.Subtree(KafkaPaths.Controller).Select(static path => Operation.Delete(path)),
            Session.Create(KafkaPaths.Controller, claim.Write(nowMs), claim.IsOfQuorum ? CreateMode.Persistent : CreateMode.Ephemeral),
            .. more,
        ]);
    }

    /// <summary>Whether a broker has registered after a partition's state was written, or not at all.</summary>
    public bool HasRestarted(TopicImage topic, int partition, BrokerRegistration broker) =>
        !(Znodes[KafkaPaths.Broker(broker.Id)]?.Created < Znodes[KafkaPaths.State(topic.Name, partition)]?.Modified);

    private async Task SendAsync(IReadOnlyList<Operation> operations)
    {
        _mirror.Invalidate(operations.Where(static operation => operation.Code != OpCode.Check).Select(static operation => operation.Path));
        await Session.RequireAsync(Operation.Multi(operations)).ConfigureAwait(false);
    }
}

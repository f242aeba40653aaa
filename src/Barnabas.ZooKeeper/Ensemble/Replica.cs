using System.Text;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Threading;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Tree;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>
/// The loop of a server: it forwards its clients' commands to the leader, and applies what is committed. Only one proposal is in flight at a time, and all
/// clients are dropped if one may be lost, so no connection's commands can have a gap. Only the loop changes the state machine, under the service's lock.
/// </summary>
internal sealed class Replica
{
    private readonly ZooKeeperServerOptions _options;
    private readonly Threads _threads;
    private readonly Entropy _entropy;
    private readonly Mailbox _loop;
    private readonly PeerNetwork _network;
    private readonly SessionExpiry _expiry;
    private readonly Completion _started;
    private readonly Outbox _outbox = new();
    private readonly List<(long SessionId, Completion Gone)> _expiring = [];

    // Set when the loop begins.
    private DataDirectory _directory = null!;
    private CommandLog _log = null!;

    // The first field is used until the ensemble has a state, and the second from then on.
    private EnsembleBootstrap? _bootstrap;
    private KeeperMachine? _machine;

    private Proposal? _inFlight;
    private Task _resigning = Task.CompletedTask;
    private bool _reachesLeader;
    private bool _isHeartbeatDue;
    private bool _isStopped;
    private long _sweptAt;

    public Replica(ZooKeeperServerOptions options)
    {
        (_options, _threads) = (options, options.Serving.Sockets.Threads);
        _entropy = new(options.Random, options.Time);
        _loop = new(_threads);
        _network = new(options.Ensemble, () => _directory.EnsembleId, _threads, options.Time, options.Logger);
        _expiry = new(options.Serving.TickMs);
        _started = new(_threads);
        _sweptAt = options.Time.MonotonicMs;
        Clients = new(options.Serving, _entropy, options.Time, options.Logger)
        {
            Submit = Submit,
            Heard = _outbox.Heard,
            Settings = [$"dataDir={options.DataDirectory}", $"dataLogDir={options.LogDirectory}", $"serverId={options.Ensemble.Id}", .. Membership],
        };
    }

    public ClientService Clients { get; }

    public Task Started => _started.Task;

    private string[] Membership => _options.Ensemble.IsAlone ? [] : [.. _options.Ensemble.Members.Select(member => member.ToString()), "version=0"];

    public async Task RunAsync()
    {
        try
        {
            await _threads.Run("zookeeper", Loop()).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (Started.IsCompleted)
            {
                _options.Logger.Failed(failure);
            }

            _started.Fail(failure);
            throw;
        }
        finally
        {
            _network.Dispose();
            DropClients();
        }
    }

    /// <summary>Hands over the leadership and stops the loop.</summary>
    public void Stop() => _loop.Post(() => _resigning = ResignAsync());

    public Task ExpireAsync(long sessionId)
    {
        var gone = new Completion(_threads);
        _loop.Post(() =>
        {
            _expiring.Add((sessionId, gone));
            _isHeartbeatDue = true;
        });
        return gone.Task;
    }

    public Task ServePeerAsync(AcceptedConnection peer) => _network.ServeAsync(peer, request =>
    {
        if (request is not Proposal proposal)
        {
            return _log.Quorum.AskAsync(request);
        }

        // A record that cannot be read would stop every server that applies it.
        if (proposal.Records.Sum(record => record.Length) > Outbox.MaxProposal || !proposal.Records.All(record => Command.Read(record).IsWellFormed))
        {
            throw new InvalidDataException("Its proposal is damaged or too large.");
        }

        var response = new Completion<QuorumResponse>(_threads);
        _loop.Post(() => response.Complete(new(Accept(proposal) ? ErrorCode.None : ErrorCode.NotLeaderOrFollower, _log.Quorum.Leader)));
        return response.Task;
    });

    private IEnumerable<Task> Loop()
    {
        using DataDirectory directory = _directory = new(_options);
        _bootstrap = new(_options.Ensemble.Id, _options.Ensemble.Voters, directory.Inspect());
        using CommandLog log = _log = new(directory.LogPath, _options, _network, _loop, _entropy) { Restored = Adopt, Committed = Apply, LeaderChanged = OnLeaderChange };
        var beat = TimeSpan.FromMilliseconds(Math.Clamp(_options.Serving.TickMs / 2, 1, 250));
        using ITimer beats = _options.Time.CreateTimer(_ => _loop.Post(() => _isHeartbeatDue = true), null, beat, beat);
        log.Quorum.Start(log);
        if (!_options.Ensemble.IsAlone)
        {
            _started.Complete();
        }

        while (!_isStopped)
        {
            Step();
            yield return _loop.WaitAsync();
            _loop.RunAll();
        }

        yield return log.Snapshotting;
        yield return _resigning;
    }

    /// <summary>Everything that arrived during the last flush shares the next one.</summary>
    private void Step()
    {
        if (_log.Quorum.Leader.LeaderId >= 0 && _inFlight is null)
        {
            Propose();
        }

        _log.Quorum.Flush();
        if (_machine is not null)
        {
            _log.SnapshotIfDue(_machine);
            _expiring.FindAll(session => !_machine.Has(session.SessionId)).ForEach(session => session.Gone.Complete());
            _expiring.RemoveAll(session => !_machine.Has(session.SessionId));
        }

        if (_reachesLeader && Clients.Mode is null)
        {
            BootstrapOrServe();
        }

        if (_isHeartbeatDue)
        {
            _isHeartbeatDue = false;
            Beat(_options.Time.MonotonicMs);
        }
    }

    private void BootstrapOrServe()
    {
        if (_bootstrap is null)
        {
            _directory.ConfirmVoters();
            Clients.Mode = _options.Ensemble.IsAlone ? "standalone" : _log.IsLeader ? "leader" : _options.Ensemble.Self!.IsObserver ? "observer" : "follower";
            _options.Logger.Serving(Clients.Mode, _log.Quorum.Leader.Epoch);
            _started.Complete();
        }
        else if (_log.IsLeader && _directory.IsBootstrapped)
        {
            throw _directory.LostLog();
        }
        else
        {
            _bootstrap.Next(_entropy.Id).ToList().ForEach(Submit);
        }
    }

    private void Beat(long now)
    {
        _expiring.ForEach(session => Expire(session.SessionId));
        foreach (Wire.Session session in _expiry.Check(now, _log.IsLeader && _machine is not null ? _machine.Sessions : []))
        {
            _options.Logger.Expiring(session.Id, session.TimeoutMs);
            Expire(session.Id);
        }

        if (now - _sweptAt >= _options.SweepIntervalMs)
        {
            _sweptAt = now;
            _log.Clean();
            long time = _options.Time.GetUtcNow().ToUnixTimeMilliseconds();
            if (_log.IsLeader && Clients.Tree.Unused(time).Any())
            {
                Submit(new(CommandKind.Sweep) { Time = time });
            }
        }
    }

    private void Expire(long sessionId) => Submit(new(CommandKind.Expire) { Caller = new(sessionId, []) });

    private void Submit(Command command)
    {
        lock (Clients.Gate)
        {
            if (!_outbox.HasCommands)
            {
                _loop.Wake();
            }

            _outbox.Add(command);
        }
    }

    private void Propose()
    {
        LeaderAndEpoch leader = _log.Quorum.Leader;
        Proposal proposal;
        lock (Clients.Gate)
        {
            if (!_outbox.HasCommands && !_isHeartbeatDue)
            {
                return;
            }

            proposal = _outbox.Take(leader.Epoch);
            if (_outbox.HasCommands)
            {
                _loop.Wake();
            }
        }

        if (!Accept(proposal))
        {
            _ = ForwardAsync(leader.LeaderId, _inFlight = proposal);
        }
    }

    /// <summary>Returns false if this server does not lead the proposal's epoch.</summary>
    private bool Accept(Proposal proposal)
    {
        if (!_log.IsLeader || proposal.Epoch != _log.Quorum.Leader.Epoch)
        {
            return false;
        }

        foreach (long session in proposal.Sessions)
        {
            _expiry.Heard(session);
        }

        if (proposal.Records.Count > 0)
        {
            _log.Append(proposal.Records);
        }

        return true;
    }

    private async Task ForwardAsync(int leader, Proposal proposal)
    {
        Task<QuorumResponse> sent = _network.SendAsync(leader, null, proposal);
        await ((Task)sent).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _loop.Post(() =>
        {
            // Otherwise the leader has changed in the meantime.
            if (ReferenceEquals(_inFlight, proposal))
            {
                (_inFlight, _reachesLeader) = (null, sent is { IsCompletedSuccessfully: true, Result.Error: ErrorCode.None });
                if (!_reachesLeader)
                {
                    Interrupt();
                }
            }
        });
    }

    private void OnLeaderChange()
    {
        (_inFlight, _reachesLeader, _isHeartbeatDue) = (null, _log.IsLeader, true);
        _expiry.Restart();
        Interrupt();
    }

    private void Interrupt()
    {
        if (Clients.Mode is not null && !_options.Ensemble.IsAlone)
        {
            _options.Logger.NotServing();
        }

        _bootstrap?.Restart();
        DropClients();
    }

    private void DropClients()
    {
        lock (Clients.Gate)
        {
            Clients.Mode = null;
            Clients.DropAll();
            _outbox.DropCommands();
        }
    }

    /// <summary>Replaces the state. Clients are dropped, because their watches and outcomes may have been skipped.</summary>
    private void Adopt(KeeperMachine machine)
    {
        _directory.MarkBootstrapped(machine);
        machine.Tree.Replace(ZnodeTree.ConfigPath, machine.Tree[ZnodeTree.ConfigPath]! with { Data = Encoding.UTF8.GetBytes(string.Join('\n', Membership)) });
        DropClients();
        (_bootstrap, _machine, Clients.Tree) = (null, machine, machine.Tree);
    }

    private void Apply(Command command)
    {
        if (_bootstrap?.Apply(command) is { } first)
        {
            Adopt(first);
        }
        else if (_machine is not null && command.Kind is not (CommandKind.Offer or CommandKind.Upload or CommandKind.Found))
        {
            lock (Clients.Gate)
            {
                (Wire.Reply reply, TreeChange[] changes) = _machine.Apply(command);
                Clients.Complete(command, reply, changes);
                if (command.Kind == CommandKind.Resume && reply.IsOk)
                {
                    _expiry.Heard(command.Caller.SessionId);
                }
            }
        }
    }

    private async Task ResignAsync()
    {
        try
        {
            if (!_options.Ensemble.IsAlone)
            {
                await _log.Quorum.ResignAsync().ConfigureAwait(false);
            }
        }
        finally
        {
            _loop.Post(() => _isStopped = true);
        }
    }
}

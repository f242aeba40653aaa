using System.Net;
using Barnabas.Broker;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Network.Security;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Raft.Formatting;
using Barnabas.Schemas.Rest;
using Barnabas.Simulation.Nodes.Disks;
using Barnabas.Simulation.Nodes.Tiering;
using Barnabas.Simulation.Nodes.ZooKeeperMode;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Records;
using Barnabas.Testing.Disks;

namespace Barnabas.Simulation.Nodes;

/// <summary>A machine with its disks, on which a whole <see cref="KafkaBroker"/> runs, is killed, and starts again with what the disks had synced.</summary>
internal sealed class Node
{
    public const int ClientPort = 9092;
    public const string RestoredClusterId = "cmVzdG9yZWQtY2x1c3Rlcg";
    private const string ClusterId = "c2ltdWxhdGVkLWNsdXN0ZQ";

    /// <summary>A part of the message with which a process has to stop if its id was taken.</summary>
    private const string TakenId = "node.id";

    /// <summary>A part of the message that asks the operator for room and a restart.</summary>
    private const string NoRoomForJournal = "keep the journal files";

    /// <summary>A start may fail while a fault lasts. So many failures in a row take longer than any fault.</summary>
    private const int MostFailedStarts = 100;

    /// <summary>How long a process may go on that cannot write any more.</summary>
    private static readonly TimeSpan LongestAgony = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan LongestRegistryCall = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan Freeze = TimeSpan.FromMilliseconds(200);

    private readonly World _world;
    private readonly SimulatedNetwork _network;
    private readonly Ledger _ledger;
    private readonly Settings _settings;
    private readonly NodeConfiguration _configuration;
    private readonly WallClock _clock;
    private readonly Random _random;
    private readonly int _id;
    private readonly LeftoverStrays _strays = new();
    private PowerCutDisk _disk;
    private NodeMemory? _memory;
    private Process? _process;
    private ProcessDisk? _processDisk;
    private Witness? _witness;
    private KafkaBroker? _broker;

    /// <summary>The process that another has taken the place of, until it stops.</summary>
    private Process? _replaced;

    /// <summary>The process that has taken a directory offline after a failed sync.</summary>
    private Process? _awaitsRemount;

    /// <summary>The process that has found no room for the records of a journal.</summary>
    private Process? _awaitsRoom;

    private long _restsUntil;
    private int _failedStarts;
    private bool _hasServed;
    private bool _isMigrated;

    public Node(World world, SimulatedNetwork network, Ledger ledger, Settings settings, int id, Random random)
    {
        (_world, _network, _ledger, _settings, _id, _random) = (world, network, ledger, settings, id, random);
        _configuration = new(settings, id);
        _clock = new(world);
        Disks = new(Log);
        var time = new SimulatedTime(new Process(world, id, Name, random), _clock);
        _disk = settings.RestoredDisks?[id - 1] ?? new PowerCutDisk(time);
        if (settings.RestoredDisks is not null || (settings.Home != MetadataHome.KRaft && _configuration.IsBroker))
        {
            return;
        }

        var features = BootstrapRecords.Create(MetadataVersion.Latest)
            .Where(record => !settings.Has(Features.OldTransactions) || record.Message is not FeatureLevelRecord { Name: FeatureName.TransactionVersion })
            .Where(record => settings.HasElr || record.Message is not FeatureLevelRecord { Name: FeatureName.EligibleLeaderReplicasVersion });
        new StorageFormatter(new StorageContext(time, random) { Disk = _disk }, random).Format(new()
        {
            LogDirectories = [.. settings.LogDirectories.Prepend(settings.MetadataDirectory).Distinct()],
            MetadataDirectory = settings.MetadataDirectory,
            ClusterId = ClusterId,
            NodeId = id,
            BootstrapRecords = [.. features.Select(static record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))],
        });
        _disk.Forgets = settings.Forgets;
    }

    public string Name => NameOf(_id);

    public PowerCutDisk Disk => _disk;

    public bool IsRunning => _process is not null;

    /// <summary>The active controller as this node knows it, or -1.</summary>
    public int Controller => _broker?.Quorum.Leader.LeaderId ?? -1;

    public bool MayStart => _world.Now >= _restsUntil;

    /// <summary>See <see cref="Settings.OnlyCrashingNode"/>.</summary>
    public bool MayCrash => !_configuration.IsBroker || (_settings.OnlyCrashingNode ?? _id) == _id;

    /// <summary>See <see cref="Settings.HasPlainBroker"/>.</summary>
    public bool MayBeReplaced => _settings.HasPlainBroker && !_configuration.IsController && MayCrash;

    public bool HasReplacedProcess => _replaced is not null;

    public DiskFaults Disks { get; }

    /// <summary>A directory that went offline comes back only with a restart.</summary>
    public bool NeedsRestart => (_processDisk?.HasFailed == true && Disks.FailedDirectory is null)
        || (_process is not null && (_process == _awaitsRemount || (_process == _awaitsRoom && Disks.FullDirectory is null)));

    /// <summary>Changes the handlers of each process, after <see cref="Settings.Decorate"/>.</summary>
    public Func<IApiHandler, IApiHandler> Tap { get; set; } = static handler => handler;

    /// <summary>A disk that is not about to lose its power counts down from <see cref="int.MaxValue"/>.</summary>
    private bool IsLosingPower => _disk.ChangesLeft < int.MaxValue / 2;

    private bool KeepsPower => _settings.Has(Features.KillsWithoutFlush);

    public static string NameOf(int id) => $"node{id}";

    /// <summary>Returns null if the node does not serve the replica.</summary>
    public PartitionLog? LogOf(string topic, int partition) => _broker?.Partitions.FindTopic(topic, Guid.Empty)?.Find(partition)?.Log;

    /// <summary>Returns the log directory that has a replica, or null if the node does not serve it.</summary>
    public string? DirectoryOf(string topic, int partition) => LogOf(topic, partition)?.DirectoryPath is { } path
        ? Array.Find(_settings.LogDirectories, directory => Path.GetFullPath(directory) == Path.GetDirectoryName(path))
        : null;

    /// <summary>See <see cref="CarelessWaits"/>.</summary>
    public void OnDirectoriesAssigned(AssignReplicasToDirsResponse response)
    {
        if (_witness?.Waits is { } waits)
        {
            _process?.In(_network.Delay(), () => waits.OnResponse(response));
        }
    }

    /// <summary>Calls the registry as the HTTP port would. The response is null if the node does not serve, or is killed.</summary>
    public void CallRegistry(RegistryRequest request, Action<RegistryResponse?> respond)
    {
        if (_process is not { } process || _broker is not { } broker)
        {
            respond(null);
            return;
        }

        bool isAnswered = false;
        process.Post(() => _ = CallAsync());
        _network.In(LongestRegistryCall, () => Answer(null));

        async Task CallAsync()
        {
            try
            {
                Answer(await broker.Schemas.ServeAsync(request, KafkaPrincipal.Anonymous, IPAddress.Loopback, CancellationToken.None));
            }
            catch (Exception failure)
            {
                _world.Fail($"The registry of {Name} has thrown: {failure}");
            }
        }

        void Answer(RegistryResponse? response)
        {
            if (isAnswered)
            {
                return;
            }

            if (response is null && process == _process && _world.Now - process.PausedUntil > TimeSpan.TicksPerSecond)
            {
                _world.Fail($"{request.Method} {request.Target} hangs in the registry of {Name}.");
            }

            isAnswered = true;
            respond(response);
        }
    }

    public void Start()
    {
        if (_processDisk?.UnsyncedDirectory is not null)
        {
            // The cache still has what could not be synced, until the operator mounts the disk again.
            Kill();
        }

        if (Disks.LosesFolders)
        {
            LoseFolders();
        }

        Log("starts");
        if (DoubledPartitions.On(_disk, _settings.LogDirectories).FirstOrDefault(partition => !MayBeDoubled(partition)) is { } doubled)
        {
            _world.Fail($"{Name} has {doubled} in two log directories.");
        }

        var process = _process = new Process(_world, _id, Name, new Random(_random.Next()));
        var time = new SimulatedTime(process, _clock);
        var dialer = new Dialer(_network, process, time);
        var disk = _processDisk = new ProcessDisk(_settings.WithRules(_disk, time, _random), process, Disks, (directory, path) => OnFailedSync(process, directory, path));
        var witness = _witness = new Witness(process, _ledger, _settings, _clock, disk);
        _isMigrated |= _hasServed && _ledger.HasMigrated && _random.Next(2) == 0;
        var options = new BrokerOptions
        {
            Configuration = _configuration.Create(_isMigrated),
            Logging = new SimulatedLog(_world, Name) { OnWarning = (text, failure) => OnWarning(process, text, failure) },
            Time = time,
            Threads = process,
            Disk = disk,
            ResumePointBytes = _settings.ResumePointBytes,
            Journal = _settings.Journal,
            HostMemory = _memory ??= new NodeMemory(time),
            ObjectStore = _settings.Store is { } store ? new ProcessStore(store, process) : null,
            Dialer = dialer,
            DialZooKeeper = (host, port, cancellation) => dialer.DialAsync(host, port, TimeSpan.FromSeconds(1), cancellation),
            ClusterId = _settings.RestoredDisks is null ? ClusterId : RestoredClusterId,
            Bind = (endpoint, _) => _network.Bind(process, endpoint),
            Decorate = handler => Tap(_settings.Decorate(process, handler)),
            Witness = witness,
            Seed = _random.Next(),
        };
        process.Post(() => _ = RunAsync(process, witness, disk, options));
    }

    /// <summary>Keeps the process from starting again for a while.</summary>
    public void Rest(TimeSpan duration) => _restsUntil = _world.Now + duration.Ticks;

    /// <summary>Ends the process between two events. Of what was not synced, any part may be lost, unless the machine <see cref="KeepsPower"/>.</summary>
    public void Kill()
    {
        if (_process is { } process)
        {
            Log(KeepsPower ? "is killed" : "loses its power");
            End(process);
        }

        _disk.ChangesLeft = int.MaxValue;
        _disk = KeepsPower ? _disk : _disk.AfterPowerCut(_random);
        _memory = KeepsPower ? _memory : null;
    }

    /// <summary>Like <see cref="Kill"/>, but the machine keeps running: only its volumes are torn off, and mounted again.</summary>
    public void LoseVolumes()
    {
        NodeMemory? memory = _memory;
        Kill();
        _memory = memory;
    }

    /// <summary>Cuts the power, and removes all replicas. Only the identity of the disks and the metadata log stay.</summary>
    public void Wipe()
    {
        Kill();
        Log("has its disks wiped");
        foreach (string directory in _settings.LogDirectories.Where(_disk.DirectoryExists))
        {
            var replicas = _disk.Directories(directory).Where(static name => !name.StartsWith(DirectoryNames.MetadataTopic, StringComparison.Ordinal));
            replicas.ToList().ForEach(name => _disk.DeleteDirectory(Path.Combine(directory, name)));
            _disk.DeleteFile(Path.Combine(directory, CleanShutdownFile.FileName));
            _disk.SyncDirectory(directory);
        }
    }

    /// <summary>Ends only the process. The next one finds all that it wrote, although a later loss of power may still take it.</summary>
    public void Crash()
    {
        if (_process is { } process && !IsLosingPower)
        {
            Log("crashes");
            End(process);
        }
    }

    /// <summary>Ends the process in the middle of what it writes next.</summary>
    public void KillWhileWriting()
    {
        if (IsRunning)
        {
            Log("is about to lose its power");
            PowerCutDisk disk = _disk;
            disk.ChangesLeft = _random.Next(1, 30);
            _network.In(LongestAgony, () =>
            {
                if (_disk == disk && IsLosingPower)
                {
                    Kill();
                }
            });
        }
    }

    /// <summary>Does nothing unless the process serves a replica in that directory.</summary>
    public void Hang(string directory, TimeSpan duration)
    {
        var replicas = _broker?.Partitions.Topics.SelectMany(static topic => topic.Hosted);
        if (replicas?.FirstOrDefault(replica => DiskFaults.Covers(directory, replica.Log.DirectoryPath)) is { } any)
        {
            Log($"gets no response from {directory} for {duration.TotalSeconds:0.000} s");
            _processDisk!.Hang(any.Log.Activity, duration);
        }
    }

    /// <summary>Sets the wall clock so far ahead of the true time.</summary>
    public void SetClock(TimeSpan error)
    {
        Log($"has a clock that is wrong by {error.TotalSeconds:0.000} s");
        _clock.Set(error);
    }

    /// <summary>Freezes the process. Its connections stay open.</summary>
    public void Pause(TimeSpan duration)
    {
        if (_process is { IsPaused: false } process)
        {
            Log($"pauses for {duration.TotalSeconds:0.000} s");
            process.PausedUntil = _world.Now + duration.Ticks;
        }
    }

    /// <summary>Freezes the process, and lets another start at its address with a copy of its disks. The old one continues when the new one serves clients.</summary>
    public void Replace()
    {
        if (_process is { } process && _broker is not null && _replaced is null && !IsLosingPower && _processDisk?.UnsyncedDirectory is null)
        {
            Log("is frozen, and replaced by another process");
            process.IsReplaced = true;
            _network.TakeAddresses(process);
            (_replaced, _process, _broker, _disk) = (process, null, null, _disk.AfterPowerCut(_random));
            _memory = null;
            KeepFrozen(process);
        }
    }

    /// <summary>Stops the broker as its owner would.</summary>
    public void Stop()
    {
        if (_process is { } process && _broker is { } broker)
        {
            Log("is asked to stop");
            _broker = null;
            process.Post(() => _ = StopAsync(process, broker));
        }
    }

    /// <summary>Unlike <see cref="Wipe"/>, this leaves the marker of a clean stop.</summary>
    private void LoseFolders()
    {
        Disks.LosesFolders = false;
        foreach (string directory in _settings.LogDirectories.Where(directory => !IsLosingPower && _disk.DirectoryExists(directory)))
        {
            foreach (string name in _disk.Directories(directory))
            {
                if (TopicPartition.TryParse(name, out var id) && _ledger.Topics.Any(topic => topic.Name == id.Topic) && _random.Next(2) == 0)
                {
                    Log($"has lost {name}");
                    _disk.DeleteDirectory(Path.Combine(directory, name));
                }
            }

            _disk.SyncDirectory(directory);
        }
    }

    private void OnWarning(Process process, string text, Exception? failure)
    {
        _strays.OnWarning(_disk, text, failure);
        if (failure?.Message.Contains(NoRoomForJournal, StringComparison.Ordinal) == true)
        {
            _awaitsRoom = process;
        }
    }

    private void OnFailedSync(Process process, string directory, string path)
    {
        Log($"cannot sync {path}");
        FailedSyncCheck.Begin(process, [.. _ledger.Topics.Select(static topic => topic.Name)], directory, path, () => _awaitsRemount = process);
    }

    private void KeepFrozen(Process process)
    {
        if (_broker is null)
        {
            process.PausedUntil = _world.Now + (2 * Freeze.Ticks);
            _network.In(Freeze, () => KeepFrozen(process));
        }
        else
        {
            Log("lets the replaced process continue");
        }
    }

    private void End(Process process)
    {
        process.End();
        _network.End(process);
        if (process == _process)
        {
            (_process, _broker) = (null, null);
        }
    }

    private async Task StopAsync(Process process, KafkaBroker broker)
    {
        try
        {
            await broker.StopAsync();
            Log("has stopped");
            End(process);
        }
        catch (Exception failure)
        {
            OnFailure(failure, isExcused: false);
        }
    }

    private async Task RunAsync(Process process, Witness witness, ProcessDisk disk, BrokerOptions options)
    {
        KafkaBroker? broker = null;
        try
        {
            broker = await KafkaBroker.StartAsync(options);
            Log("serves clients");
            (_broker, process.Broker, _hasServed, _failedStarts) = (broker, broker, true, 0);
            process.AfterEvent = () => witness.CheckReplicas(broker);
            await broker.Failed;
        }
        catch (Exception failure) when (process == _replaced && (failure.Message.Contains(TakenId, StringComparison.Ordinal) || IsStopForFailedDisk(failure)))
        {
            Log($"stops the replaced process: {failure.Message}");
            await StopAsync(process, broker!);
            _replaced = null;
        }
        catch (Exception failure) when (process == _replaced)
        {
            _world.Fail($"The replaced process of {Name} has failed without saying that its id was taken: {failure}");
        }
        catch (IOException failure) when (_settings.Has(Features.HungDisks) && failure.Message.Contains("log.dir.failure.timeout.ms", StringComparison.Ordinal))
        {
            // These runs have a short timeout, which also limits how long a broker with a failed disk may lack a controller.
            OnFailure(failure, isExcused: disk.HasFailed);
        }
        catch (BrokerStartException failure) when (FindOutdatedLog(failure.Message) is { } outdated)
        {
            Log($"has {outdated} removed by its operator");
            Kill();
            _disk.DeleteDirectory(outdated);
            _disk.SyncDirectory(_settings.LogDirectories[^1]);
        }
        catch (Exception failure)
        {
            OnFailure(failure, isExcused: (failure is BrokerStartException && ++_failedStarts < MostFailedStarts) || disk.HasRefused(_settings.MetadataDirectory));
        }

        // A replaced process that is cut off may reach this limit before it learns of its successor.
        bool IsStopForFailedDisk(Exception failure) => broker is not null && disk.HasFailed && _settings.Has(Features.HungDisks)
            && failure.Message.Contains("log.dir.failure.timeout.ms", StringComparison.Ordinal);
    }

    /// <summary>
    /// A partition that was moved away and back, or started empty by the operator, while its directory was offline has a second log when the directory returns.
    /// </summary>
    private bool MayBeDoubled(string partition) => Disks.Stranded.ContainsKey(partition) && _ledger.HasLeft(partition, _id);

    /// <summary>ZooKeeper does not record which log is the current one, so a broker with directories from that mode leaves the choice to its operator.</summary>
    private string? FindOutdatedLog(string refusal) =>
        _settings.Home != MetadataHome.KRaft && refusal.Split(" is in two log directories") is [var partition, _] && MayBeDoubled(partition)
            ? Path.Combine(Disks.Stranded[partition], partition)
            : null;

    private void OnFailure(Exception failure, bool isExcused)
    {
        if (!isExcused && !_disk.IsOff && _processDisk?.UnsyncedDirectory is null)
        {
            _world.Fail($"{Name} has failed: {failure}");
            return;
        }

        Log($"cannot go on: {failure.Message}");
        Kill();
        if (Disks.FullDirectory is not null && MayStart)
        {
            Rest(TimeSpan.FromSeconds(2));
        }
    }

    private void Log(string what) => _world.Trace.Line(_world.Now, Name, what);
}

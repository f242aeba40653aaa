using Barnabas.Protocol.Configuration;
using Barnabas.Raft.Log;
using Barnabas.Storage.Disk;
using Barnabas.ZooKeeper.Importing;
using Barnabas.ZooKeeper.Serving;
using Barnabas.ZooKeeper.Tree;

namespace Barnabas.ZooKeeper.Ensemble;

/// <summary>
/// A server's files, locked against other processes. A marker file next to them records the ensemble, its voters and the files of Apache ZooKeeper, so that a
/// change that would lose data is refused. Owned by the loop.
/// </summary>
internal sealed class DataDirectory : IDisposable
{
    private const string Name = "barnabas";

    private readonly ZooKeeperServerOptions _options;
    private readonly IDisk _disk;
    private readonly IDisposable _lock;
    private readonly OriginalFiles _original;
    private readonly string _path;
    private long _originalZxid;
    private bool _hasNewVoters;

    public DataDirectory(ZooKeeperServerOptions options)
    {
        (_options, _disk) = (options, options.Disk);
        _path = Path.GetFullPath(Path.Combine(options.DataDirectory, Name));
        LogPath = Path.GetFullPath(Path.Combine(options.LogDirectory, Name));
        _original = new(_disk, options.DataDirectory, options.LogDirectory);
        _disk.EnsureDirectory(_path);
        _disk.EnsureDirectory(LogPath);
        _lock = _disk.TryLock(Path.Combine(LogPath, ".lock")) ?? throw new IOException($"Another server uses {options.LogDirectory}: stop it, or give each its own directories.");
        if (_disk is FileDisk)
        {
            MakePrivate(options.DataDirectory);
            MakePrivate(options.LogDirectory);
        }
    }

    public string LogPath { get; }

    /// <summary>0 until this server has received the ensemble's state. Thread-safe.</summary>
    public long EnsembleId { get; private set; }

    public bool IsBootstrapped => EnsembleId != 0;

    private string NotePath => Path.Combine(_path, "server.properties");

    private string Ours => _path == LogPath ? _path : $"{_path} and {LogPath}";

    /// <summary>Empty for a single server, which may have no id yet.</summary>
    private string[] Voters => _options.Ensemble.IsAlone ? [] : [.. _options.Ensemble.Voters.Select(id => $"{id}")];

    /// <summary>Returns the state to offer to a new ensemble, or null if the log has one.</summary>
    /// <exception cref="InvalidDataException">Continuing would lose data.</exception>
    public KeeperMachine? Inspect()
    {
        if (!_disk.FileExists(NotePath))
        {
            if (_path != LogPath && _disk.DirectoryExists(MetadataLog.PathIn(_path)))
            {
                throw new InvalidDataException(
                    $"The log is in {_path}, but is expected in {LogPath}, so this server would start empty: check whether dataDir and dataLogDir are swapped.");
            }

            KeeperMachine own = _original.Import(_options.Logger);
            _originalZxid = own.ImportedZxid;
            return own;
        }

        Dictionary<string, string> note = JavaProperties.Parse(_disk.ReadFile(NotePath));
        if (_original.Names.Except(ListOf("imported")).FirstOrDefault() is { } added)
        {
            throw new InvalidDataException(
                $"Apache ZooKeeper wrote {added} after Barnabas had taken over: move {Ours} away to import its data, or move {_original} away to keep that of Barnabas.");
        }

        // Only with one change at a time does every new majority overlap every old one.
        (string[] before, string[] now) = (OrSelf(ListOf("voters")), OrSelf(Voters));
        int changes = _options.Ensemble.Self is null ? before.Length - 1 : before.Except(now).Count() + now.Except(before).Count();
        if (changes > 1)
        {
            throw new InvalidDataException(
                $"The voters were [{string.Join(", ", before)}] and now are [{string.Join(", ", now)}], which can lose data: add or remove one server at a time.");
        }

        if (!_disk.DirectoryExists(MetadataLog.PathIn(LogPath)))
        {
            throw LostLog();
        }

        _hasNewVoters = changes > 0;
        EnsembleId = long.TryParse(note.GetValueOrDefault("ensemble"), out long id) ? id : throw new InvalidDataException($"{NotePath} is damaged: restore it.");
        return null;

        string[] OrSelf(string[] voters) => voters.Length > 0 ? voters : [$"{_options.Ensemble.Id}"];

        string[] ListOf(string key) => note.GetValueOrDefault(key, "").Split(',', StringSplitOptions.RemoveEmptyEntries);
    }

    public InvalidDataException LostLog() => new($"The log in {LogPath} is missing or damaged: check dataLogDir, restore the log, or move {Ours} away to start over.");

    /// <exception cref="InvalidDataException">The ensemble was bootstrapped without the data that this server has.</exception>
    public void MarkBootstrapped(KeeperMachine state)
    {
        if (IsBootstrapped)
        {
            return;
        }

        if (_originalZxid > 0 && state.ImportedZxid == 0)
        {
            throw new InvalidDataException(
                $"The ensemble was created empty, without Apache ZooKeeper's data in {_original}: move that away, or copy it to all servers and delete their '{Name}' directories.");
        }

        if (_originalZxid > 0)
        {
            _options.Logger.Imported(state.ImportedZxid, _original.ToString(), _originalZxid);
        }

        EnsembleId = state.EnsembleId;
        WriteNote();
    }

    /// <summary>The current voters have a leader that has committed a record, so the next change may follow.</summary>
    public void ConfirmVoters()
    {
        if (_hasNewVoters)
        {
            _hasNewVoters = false;
            WriteNote();
        }
    }

    public void Dispose() => _lock.Dispose();

    /// <summary>Hides existing data from other users, also the files of Apache ZooKeeper that were imported.</summary>
    private void MakePrivate(string directory)
    {
        if (PrivateFiles.Restrict(directory, static name => name is Name or "version-2") is { } failure)
        {
            _options.Logger.NotPrivate(directory, failure);
        }
    }

    private void WriteNote() => _disk.ReplaceFile(NotePath, $"ensemble={EnsembleId}\nvoters={string.Join(',', Voters)}\nimported={string.Join(',', _original.Names)}\n");
}

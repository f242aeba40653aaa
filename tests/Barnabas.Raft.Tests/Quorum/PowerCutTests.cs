using System.Text;
using Barnabas.Raft.Formatting;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Raft.Tests.Support;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Raft.Tests.Quorum;

/// <summary>
/// Lives of a metadata log (formatting, batches, snapshots, retention, starts) in which the power fails again and again: what was committed is there at the next
/// start, and of the rest a beginning.
/// </summary>
public sealed class PowerCutTests
{
    private const int CutsInALife = 6;

    private static int Lives => Tier.Choose(25, 100, 20_000);

    [Fact]
    public void Power_cut_at_any_moment_keeps_what_was_committed()
    {
        for (int seed = 0; seed < Lives; seed++)
        {
            try
            {
                new Life(seed).Run();
            }
            catch (Exception exception)
            {
                Assert.Fail($"Life {seed}: {exception}");
            }
        }
    }

    private sealed class Life(int seed) : IQuorumListener
    {
        private const string Directory = "/data/logs";

        private readonly Random _random = new(seed);
        private readonly FakeTimeProvider _time = new(DateTimeOffset.FromUnixTimeMilliseconds(1_700_000_000_000));
        private readonly Queue<Action> _background = new();

        /// <summary>What the log has, as far as anybody knows.</summary>
        private readonly List<string> _appended = [];

        /// <summary>What the state machine was told at the start.</summary>
        private readonly List<string> _told = [];

        private int _committed;
        private int _epoch;
        private int _serial;

        public void Run()
        {
            var disk = new PowerCutDisk(_time);
            for (int cut = 0; cut < CutsInALife; cut++)
            {
                disk.ChangesLeft = 1 + _random.Next(_random.Next(2) == 0 ? 30 : 300);
                try
                {
                    while (true)
                    {
                        Live(disk);
                    }
                }
                catch (Exception exception) when (disk.IsOff && exception is IOException or RaftStorageException)
                {
                    disk = disk.AfterPowerCut(_random);
                }
            }

            using SingleVoterQuorum last = Start(disk);
        }

        public void OnSnapshot(Snapshot snapshot)
        {
            _told.Clear();
            _told.AddRange(snapshot.Records.Select(Text));
        }

        public void OnCommitted(QuorumBatch batch) => _told.AddRange(batch.Records.Select(Text));

        public void OnHighWatermark(long offset)
        {
        }

        public void OnLeaderChange(LeaderAndEpoch leader)
        {
            Assert.True(leader.Epoch > _epoch, $"Epoch {leader.Epoch} is led again after {_epoch}.");
            _epoch = leader.Epoch;
        }

        private static string Text(ReadOnlyMemory<byte> record) => Encoding.UTF8.GetString(record.Span);

        private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

        /// <summary>Until the power fails, or a stop.</summary>
        private void Live(PowerCutDisk disk)
        {
            using SingleVoterQuorum quorum = Start(disk);
            int snapshotOf = -1;
            for (int what = _random.Next(100); what > 0; what = _random.Next(100))
            {
                if (what < 10 && _background.TryDequeue(out Action? work))
                {
                    work();
                }
                else if (what < 20 && snapshotOf < _appended.Count)
                {
                    snapshotOf = _appended.Count;
                    quorum.CompleteSnapshot(quorum.WriteSnapshot(quorum.NextOffset - 1, _epoch, 0, _appended.Select(Bytes)));
                }
                else if (what < 25)
                {
                    _time.Advance(TimeSpan.FromMinutes(1));
                    quorum.Clean();
                }
                else
                {
                    for (int batch = _random.Next(4); batch >= 0; batch--)
                    {
                        string[] values = [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => $"{_serial++}".PadRight(_random.Next(60), '.'))];
                        _appended.AddRange(values);
                        quorum.Append([.. values.Select(Bytes)]);
                    }

                    quorum.Flush();
                    _committed = _appended.Count;
                }
            }
        }

        private SingleVoterQuorum Start(PowerCutDisk disk)
        {
            _background.Clear();
            var storage = new StorageContext(_time, new Random(seed)) { Disk = disk, Background = _background.Enqueue };
            new StorageFormatter(storage, _random).Format(new FormatOptions { LogDirectories = [Directory], ClusterId = "cluster", NodeId = 1, BootstrapRecords = [Bytes("begin")] });
            MetaProperties meta = MetaProperties.Read(disk, Directory)!;
            Assert.Equal(("cluster", 1), (meta.ClusterId, meta.NodeId));
            Assert.Equal("begin", Text(Assert.Single(new StorageFormatter(storage, _random).ReadBootstrap(Directory))));

            var options = new MetadataLogOptions { LogDirectory = Directory, Storage = storage, SegmentBytes = 700, RetentionBytes = 3000 };
            var quorum = new SingleVoterQuorum(1, meta.DirectoryId!.Value, MetadataLog.Open(options), options);
            _told.Clear();
            quorum.Start(this);
            Assert.True(_told.Count >= _committed, $"{_committed} records were committed, {_told.Count} are there.");
            Assert.Equal(_appended.Take(_told.Count), _told);
            _appended.RemoveRange(_told.Count, _appended.Count - _told.Count);
            _committed = _told.Count;
            return quorum;
        }
    }
}

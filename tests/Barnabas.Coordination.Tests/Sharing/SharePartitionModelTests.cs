using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using static Barnabas.Coordination.Tests.Sharing.PerRecordModel;

namespace Barnabas.Coordination.Tests.Sharing;

/// <summary>Random histories, with failing writes and new leaders, run on the share partition and on a model that has an object per record.</summary>
public sealed class SharePartitionModelTests
{
    [Fact]
    [Slow]
    public void Ranges_behave_like_single_records_and_every_record_ends_settled()
    {
        for (int seed = 0; seed < Tier.Choose(150, 300, 20_000); seed++)
        {
            try
            {
                new History(new(seed)).Run();
            }
            catch (Exception failure)
            {
                throw new InvalidOperationException($"Seed {seed} failed.", failure);
            }
        }
    }

    private sealed class History
    {
        private readonly Random _random;
        private readonly List<LogBatch> _log = [];
        private readonly LockHolder[] _members = [new("a"), new("b"), new("c")];
        private readonly SortedDictionary<long, (short Count, sbyte State)> _stored = [];
        private readonly HashSet<long> _accepted = [];
        private readonly HashSet<long> _delivered = [];
        private SharePartition _real;
        private PerRecordModel _model;
        private ShareStateWrite? _write;
        private List<long> _accepting = [];
        private long _storedStart;
        private long _logStart;
        private long _now;

        public History(Random random)
        {
            _random = random;
            var settings = NewSettings();
            (_real, _model) = (new(0, [], settings), new(0, [], settings, 0));
        }

        private long LogEnd => _log.Count == 0 ? 0 : _log[^1].Last + 1;

        public void Run()
        {
            for (int step = 0; step < 300; step++)
            {
                var member = _members[_random.Next(_members.Length)];
                Action action = _random.Next(100) switch
                {
                    < 8 => Append,
                    < 35 => () => Fetch(member),
                    < 58 => () => Acknowledge(member),
                    < 84 => () => Write(fails: _random.Next(5) == 0),
                    < 90 => () => Advance(_random.Next(60)),
                    < 92 => () => Leave(member),
                    < 97 => WriteDeadLetters,
                    < 98 => () => _real.Settings = _model.Settings = NewSettings(),
                    < 99 => () => Retain(_random.NextInt64(_logStart, Math.Max(_logStart, Math.Min(_real.EndOffset + 5, LogEnd)) + 1)),
                    _ => ChangeLeader,
                };
                action();
                Compare();
            }

            Drain();
        }

        private void Drain()
        {
            for (int round = 0; round < 3000 && (_real.StartOffset < LogEnd || !_real.IsIdle); round++)
            {
                Advance(50);
                var deliveries = Fetch(_members[0]);
                Assert.True(Acknowledge(_members[0], [.. deliveries.Select(static one => new Acknowledgement(one.First, one.Last, AcknowledgeType.Accept))]));
                WriteDeadLetters();
                Write(fails: false);
                Compare();
            }

            Assert.Equal(LogEnd, _real.StartOffset);
            Assert.True(_real.IsIdle);
            Assert.Empty(_log.Where(static batch => !batch.IsAborted).SelectMany(static batch => Offsets(batch.First, batch.Last))
                .Where(offset => offset >= _logStart).Except(_delivered));
        }

        private SharePartitionSettings NewSettings() => new()
        {
            LockDurationMs = _random.Next(20, 200),
            DeliveryLimit = _random.Next(2, 8),
            GivesUp = _random.Next(2) == 0,
            MaxWaiting = _random.Next(5, 100),
            MaxInFlight = _random.Next(5, 60),
            AllowsRenewal = _random.Next(5) > 0,
            HasDeadLetters = _random.Next(2) == 0,
            Backoff = _random.Next(2) == 0 ? default : new(_random.Next(1, 20), 50),
        };

        private void Append()
        {
            long first = LogEnd + (_random.Next(8) == 0 ? _random.Next(30) : 0);
            _log.Add(new(first, first + _random.Next(12), IsAborted: _random.Next(8) == 0));
        }

        private List<Delivery> Fetch(LockHolder member)
        {
            var (max, roundsUp) = (_random.Next(1, 25), _random.Next(2) == 0);
            var (plan, chosen) = (_real.Plan(LogEnd, max), _model.Choose(LogEnd, max));
            Assert.Equal(chosen.Count > 0, _real.CanDeliver(LogEnd));
            Assert.Equal(chosen.Count > 0 ? (chosen[0], chosen[^1]) : null, plan is null ? ((long, long)?)null : (plan.Value.First, plan.Value.Last));
            if (plan is not var (first, last, _))
            {
                return [];
            }

            // A size limit may cut the read short.
            LogBatch[] batches = [.. _log.Where(batch => batch.Last >= first).TakeWhile((batch, i) => i == 0 || batch.First <= last).Take(_random.Next(1, 9))];
            var deliveries = _real.Acquire(member, first, batches, max, roundsUp, _now);
            var records = deliveries.SelectMany(static one => Offsets(one.First, one.Last).Select(offset => (Offset: offset, one.DeliveryCount))).ToList();
            Assert.Equal(_model.Acquire(member, first, batches, max, roundsUp, _now), records);
            Assert.True(roundsUp || records.Count <= max);
            Assert.DoesNotContain(records, one => _accepted.Contains(one.Offset));
            Assert.DoesNotContain(records, one => _log.Exists(batch => batch.IsAborted && batch.First <= one.Offset && one.Offset <= batch.Last));
            _delivered.UnionWith(records.Select(static one => one.Offset));
            return deliveries;
        }

        private void Acknowledge(LockHolder member)
        {
            List<Acknowledgement> acknowledgements = [];
            var (isWild, type) = (_random.Next(10) == 0, AcknowledgeType.Release);
            foreach (long offset in Offsets(Math.Max(_model.Start - 2, 0), _model.End))
            {
                bool holds = offset < _model.End && _model[offset].Holder == member && _model[offset].Next is null;
                if (holds ? _random.Next(5) > 0 : isWild && _random.Next(10) == 0)
                {
                    type = _random.Next(4) == 0 ? (AcknowledgeType)_random.Next(5) : type;
                    bool continues = acknowledgements is [.., var previous] && previous.Last == offset - 1 && previous.Type == type;
                    acknowledgements.Add(new(continues ? acknowledgements[^1].First : offset, offset, type));
                    acknowledgements.RemoveRange(Math.Max(acknowledgements.Count - 2, 0), continues ? 1 : 0);
                }
            }

            Acknowledge(member, [.. acknowledgements]);
        }

        private bool Acknowledge(LockHolder member, Acknowledgement[] acknowledgements)
        {
            bool isApplied = _real.Acknowledge(member, acknowledgements, _now, out bool awaitsWrite) is null;
            Assert.Equal(_model.Acknowledge(member, acknowledgements, _now), isApplied);
            Assert.True(!awaitsWrite || _real.NeedsWrite);
            return isApplied;
        }

        /// <summary>Begins a write or ends one. A write that fails may have been stored all the same.</summary>
        private void Write(bool fails)
        {
            if (_write is null)
            {
                _write = _real.NeedsWrite ? _real.BeginWrite(1, 1) : null;
                var expected = _model.BeginWrite(isSent: _write is not null);
                Assert.Equal(expected, _write is null ? [] : RecordsOf(_write).Zip(expected, WithDetail).ToList());
                Assert.Equal(expected.Count, _write is null ? 0 : RecordsOf(_write).Count);
                _accepting = [.. expected.Where(static one => one.State == (sbyte)RecordState.Acknowledged).Select(static one => one.Offset)];
                int complete = _model.InFlight.Count(
                    offset => _model[offset].IsSettled || _model[offset].Next is RecordState.Acknowledged or RecordState.Archived);
                Assert.True(_write is null || (_write.StartOffset, _write.DeliveryCompleteCount) == (_model.Start, complete));
                return;
            }

            if (!fails || _random.Next(2) == 0)
            {
                _storedStart = _write.StartOffset;
                foreach (var (offset, state, count) in RecordsOf(_write))
                {
                    _stored[offset] = (count, state).CompareTo(_stored.GetValueOrDefault(offset)) > 0 ? (count, state) : _stored.GetValueOrDefault(offset);
                }
            }

            _accepted.UnionWith(fails ? [] : _accepting);
            _real.EndWrite(!fails, _now);
            _model.EndWrite(!fails, _now);
            _write = null;
        }

        /// <summary>Far from the start offset, a settled record may be stored without its history.</summary>
        private (long Offset, sbyte State, short Count) WithDetail(
            (long Offset, sbyte State, short Count) stored, (long Offset, sbyte State, short Count) detailed)
        {
            bool mayBePlain = detailed.Offset >= _model.Start + _model.Settings.MaxInFlight
                && (RecordState)detailed.State is RecordState.Acknowledged or RecordState.Archived;
            return mayBePlain && stored == (detailed.Offset, (sbyte)RecordState.Archived, short.MaxValue) ? detailed : stored;
        }

        private static List<(long Offset, sbyte State, short Count)> RecordsOf(ShareStateWrite write) =>
            [.. write.Batches.SelectMany(
                static one => Offsets(one.FirstOffset, one.LastOffset).Select(offset => (offset, one.DeliveryState, one.DeliveryCount)))];

        private void Advance(int ms)
        {
            _now += ms;
            _real.Advance(_now);
            _model.Advance(_now);
        }

        private void Leave(LockHolder member)
        {
            _real.ReleaseAll(member, _now);
            _model.ReleaseAll(member, _now);
        }

        private void WriteDeadLetters()
        {
            if (_real.NextDeadLetters is { } range)
            {
                long last = _random.NextInt64(range.First - 1, range.Last + 1);
                _real.OnDeadLettersWritten(range.First, last);
                _model.OnDeadLettersWritten(range.First, last);
            }
        }

        private void Retain(long logStart)
        {
            _logStart = logStart;
            _real.FollowLogStart(logStart);
            _model.FollowLogStart(logStart);
        }

        private void ChangeLeader()
        {
            List<StateBatch> batches = [];
            foreach (var (offset, (count, state)) in _stored.Where(one => one.Key >= _storedStart))
            {
                bool continues = batches is [.., var last] && (last.LastOffset, last.DeliveryState, last.DeliveryCount) == (offset - 1, state, count);
                batches.Add(new(continues ? batches[^1].FirstOffset : offset, offset, state, count));
                batches.RemoveRange(Math.Max(batches.Count - 2, 0), continues ? 1 : 0);
            }

            (_real, _model, _write) = (new(_storedStart, batches, _real.Settings, _now), new(_storedStart, batches, _real.Settings, _now), null);
            Retain(_logStart);
        }

        private void Compare()
        {
            Assert.Equal((_model.Start, _model.End), (_real.StartOffset, _real.EndOffset));
            long next = _real.StartOffset, due = RecordRange.Never;
            long? deadLetter = null;
            List<long> backoffs = [];
            RecordRange? previous = null;
            foreach (var range in _real.CopyRangesTo([]))
            {
                Assert.True(
                    range.First == next && range.Length > 0 && previous?.IsLike(range) != true, "The ranges must be contiguous, and as few as possible.");
                for (previous = range; next <= range.Last; next++)
                {
                    var record = _model[next];
                    Assert.True(
                        record.IsSettled ? range.IsSettled
                            : (record.State, record.Next, record.Count, record.Holder, record.Due ?? RecordRange.Never)
                                == (range.State, range.Next, range.DeliveryCount, range.Holder, range.DueMs),
                        "A record differs from the model.");
                    due = record is { Next: null, Holder: not null } ? Math.Min(due, record.Due!.Value) : due;
                    backoffs.AddRange(record is { IsFree: true, Due: { } end } ? [end] : []);
                    deadLetter ??= record is { State: RecordState.Archiving, Next: null } ? next : null;
                }
            }

            // Nothing has to happen at the end of a back-off while an earlier one has ended, unless it is the last.
            if (backoffs.Exists(end => end > _now))
            {
                due = Math.Min(due, backoffs.Min() > _now ? backoffs.Min() : backoffs.Max());
            }

            Assert.Equal((_real.EndOffset, due, deadLetter), (next, _real.NextDueMs, _real.NextDeadLetters?.First));
        }
    }
}

using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Sending;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Tests.Producing.Sending;

/// <summary>A producer without <c>batch.size</c> and <c>linger.ms</c>, which has a backlog.</summary>
public sealed class GrownBatchSimulationTests
{
    private const int Records = 4000;
    private const int BatchSize = 16_384;

    private static readonly ProducerOptions Options = new() { BootstrapServers = "a:1", DeliveryTimeoutMs = 900_000 };

    private static readonly SimulatedLoad Backlog = new() { MaxValueBytes = 2000, MaxBurst = 3000, AwaitedEvery = 7, HasWildTimestamps = true };

    private static IEnumerable<int> Seeds => Enumerable.Range(0, Tier.Choose(3, 30, 100));

    [Theory]
    [InlineData("idempotent")]
    [InlineData("transactional")]
    [InlineData("one in flight")]
    [InlineData("lz4")]
    public void Under_faults_all_records_are_written_once_and_in_order(string course)
    {
        int largest = 0;
        foreach (int seed in Seeds)
        {
            int limit = seed % 2 == 0 ? int.MaxValue : 17_000 + (seed * 3000);
            var simulation = new SenderSimulation(seed, SimulatedFaults.Usual with { Shrinks = 0 }, OptionsOf(course))
            {
                Load = Backlog,
                MaxMessageBytes = _ => limit,
            };
            RunWithoutLoss(simulation, seed);
            largest = Math.Max(largest, simulation.LargestBatchBytes);
        }

        Assert.InRange(largest, 4 * BatchSize, BatchGrowth.MaxBytes + 10_000);
    }

    [Fact]
    public void Records_that_expire_or_are_refused_leave_the_others_in_order_and_single()
    {
        SimulatedFaults faults = SimulatedFaults.Usual with { RefusedForGood = 0.05, SeenLate = false, Shrinks = 0 };
        foreach (int seed in Seeds)
        {
            var simulation = new SenderSimulation(seed, faults, Options with { DeliveryTimeoutMs = 3000, RequestTimeoutMs = 2900 })
            {
                Load = Backlog,
                MaxMessageBytes = static _ => 40_000,
            };
            simulation.Run(Records);
            for (int p = 0; p < simulation.Partitions.Length; p++)
            {
                List<int> log = simulation.Partitions[p].Log;
                Assert.True(log.Zip(log.Skip(1)).All(static pair => pair.First < pair.Second), $"seed {seed}: doubled or out of order");
                Assert.Empty(simulation.Told[p].Where(static told => told.Error is null).Select(static told => told.Value).Except(log));
            }
        }
    }

    [Theory]
    [InlineData("idempotent", ErrorCode.MessageTooLarge)]
    [InlineData("idempotent", ErrorCode.RecordListTooLarge)]
    [InlineData("transactional", ErrorCode.MessageTooLarge)]
    [InlineData("acks=1", ErrorCode.MessageTooLarge)]
    public void Limit_that_ordinary_batches_pass_costs_no_record_no_order_and_no_retry(string course, ErrorCode error)
    {
        foreach (int seed in Seeds)
        {
            // For every second seed, the limit is lowered while grown batches are in flight.
            int lowersAt = seed % 2 * 9;
            ProducerOptions options = OptionsOf(course) with { Retries = course == "acks=1" ? 0 : 1 };
            var simulation = new SenderSimulation(seed, SimulatedFaults.None, options, partitions: 1)
            {
                Load = Backlog with { MaxBurst = 1_000_000 },
                MaxMessageBytes = requests => requests < lowersAt ? int.MaxValue : BatchSize,
                TooLarge = error,
            };

            RunWithoutLoss(simulation, seed, 3 * Records);

            Assert.InRange(simulation.TooLargeBatches, 1, lowersAt == 0 ? 40 : 500);
        }
    }

    [Theory]
    [InlineData("idempotent", BatchGrowth.MaxBytes)]
    [InlineData("acks=1", BatchGrowth.MaxBytes)]
    [InlineData("batch.size", BatchSize)]
    [InlineData("max.request.size", 100_000)]
    public void Batches_grow_to_their_limit(string course, int limit)
    {
        var simulation = new SenderSimulation(1, SimulatedFaults.None, OptionsOf(course), partitions: 1) { Load = Backlog };

        RunWithoutLoss(simulation, 1);

        Assert.InRange(simulation.LargestBatchBytes, limit * 3 / 4, limit);
    }

    [Theory]
    [InlineData("idempotent", 20)]
    [InlineData("idempotent", 100)]
    [InlineData("acks=1", 20)]
    [InlineData("acks=1", 100)]
    public void Batches_on_a_slow_link_stay_within_the_request_timeout(string course, int msPerKilobyte)
    {
        var simulation = new SenderSimulation(1, SimulatedFaults.None, OptionsOf(course), partitions: 1)
        {
            Load = Backlog,
            MsPerKilobyte = msPerKilobyte,
        };

        RunWithoutLoss(simulation, 1);

        Assert.InRange(simulation.SlowestRequestMs, 1, Options.RequestTimeoutMs / 2);
    }

    private static ProducerOptions OptionsOf(string course) => course switch
    {
        "transactional" => Options with { TransactionalId = "id" },
        "one in flight" => Options with { MaxInFlightRequestsPerConnection = 1 },
        "lz4" => Options with { CompressionType = CompressionCodec.Lz4 },
        "acks=1" => Options with { Acks = Acks.Leader },
        "batch.size" => Options with { BatchSize = BatchSize },
        "max.request.size" => Options with { MaxRequestSize = 100_000 },
        _ => Options,
    };

    private static void RunWithoutLoss(SenderSimulation simulation, int seed, int records = Records)
    {
        simulation.Run(records);
        for (int p = 0; p < simulation.Partitions.Length; p++)
        {
            List<int> log = simulation.Partitions[p].Log;
            Assert.Null(simulation.Told[p].Find(static told => told.Error is not null).Error);
            Assert.True(simulation.Sent[p].SequenceEqual(log), $"seed {seed}, partition {p}: the log differs from what was sent");
            Assert.True(log.SequenceEqual(simulation.Told[p].Select(static told => told.Value)), $"seed {seed}: callbacks out of order");
            Assert.True(simulation.Told[p].TrueForAll(told => told.Offset < 0 || log[(int)told.Offset] == told.Value), $"seed {seed}: wrong offset");
        }

        Assert.Equal(Options.BufferMemory, simulation.FreeBytes);
    }
}

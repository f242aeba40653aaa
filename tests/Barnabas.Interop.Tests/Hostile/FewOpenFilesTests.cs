using System.Net.Sockets;
using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Interop.Tests.Hostile;

/// <summary>A process that may have few files open has more partitions than that, and more clients than it can let in: clients wait, and no disk is taken for broken.</summary>
public sealed class FewOpenFilesTests
{
    private const int OpenFiles = 400;
    private const int Partitions = 1000;
    private const int PartitionsOfFetch = 50;
    private const short ProduceVersion = 9;
    private const short FetchVersion = 11;

    [Fact]
    public async Task More_partitions_and_clients_than_open_files_are_served()
    {
        BrokerTarget.SkipOnApache("it keeps a file open for each partition.");
        await using var broker = new BrokerProcess(BrokerTarget.Kind) { OpenFiles = OpenFiles };
        await broker.StartAsync();
        await TopicAdmin.CreateAsync(broker.Port, "t", Partitions);
        await using (var connection = await WireConnection.ConnectAsync(broker.Port))
        {
            // The backlog takes those that are not let in.
            var crowd = new List<TcpClient>();
            try
            {
                for (int i = 0; i < OpenFiles; i++)
                {
                    var client = new TcpClient();
                    crowd.Add(client);
                    _ = client.ConnectAsync("127.0.0.1", broker.Port).ContinueWith(static connecting => _ = connecting.Exception, TaskScheduler.Default);
                }

                await Poll.UntilAsync("no more clients are let in", TimeSpan.FromSeconds(20), () => Task.FromResult(broker.Log.Contains("accepts no more connections", StringComparison.Ordinal)));
                await ProduceToAllAsync(connection);
            }
            finally
            {
                crowd.ForEach(static client => client.Dispose());
            }

            await AssertAllAsync(connection);
        }

        await broker.KillAsync();
        await broker.StartAsync();
        await using (var connection = await WireConnection.ConnectAsync(broker.Port))
        {
            await AssertAllAsync(connection);
        }

        Assert.Contains($"This process may have {OpenFiles} files and connections open", broker.Log, StringComparison.Ordinal);
        Assert.DoesNotContain("offline", broker.Log, StringComparison.Ordinal);
        await broker.StopAsync();
    }

    private static async Task ProduceToAllAsync(WireConnection connection)
    {
        for (int i = 0; i < Partitions; i++)
        {
            var request = Batches.Request("t", Batches.Of($"{i}"));
            request.TopicData[0].PartitionData[0].Index = i;
            Assert.Equal(ErrorCode.None, (await connection.AskAsync(request, ProduceVersion)).Responses[0].PartitionResponses[0].ErrorCode);
        }
    }

    /// <summary>A few at a time: an answer keeps the files open that it is sent from.</summary>
    private static async Task AssertAllAsync(WireConnection connection)
    {
        foreach (int[] some in Enumerable.Range(0, Partitions).Chunk(PartitionsOfFetch))
        {
            var request = new FetchRequest
            {
                MinBytes = 1,
                MaxBytes = int.MaxValue,
                Topics = [new() { Topic = "t", Partitions = [.. some.Select(static i => new FetchRequest.FetchPartition { Partition = i, PartitionMaxBytes = 1_000_000 })] }],
            };
            var partitions = (await connection.AskAsync(request, FetchVersion)).Responses[0].Partitions;
            Assert.Equal(some.Select(static i => (i, ErrorCode.None, true)), partitions.Select(static partition => (partition.PartitionIndex, partition.ErrorCode, partition.Records.Length > 0)));
        }
    }
}

using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Simulation.Nodes;

/// <summary>Creates one topic after the other, each through any of the nodes, and notes which of them were acknowledged.</summary>
internal sealed class TopicCreator
{
    private readonly Client _client;
    private readonly Ledger _ledger;
    private int _topics;
    private bool _isStopped;

    public TopicCreator(Client client, Ledger ledger)
    {
        _client = client;
        _ledger = ledger;
        Acknowledged = new int[client.Nodes];
        client.Start(RunAsync);
    }

    /// <summary>How many topics each node has acknowledged.</summary>
    public int[] Acknowledged { get; }

    public void Stop() => _isStopped = true;

    private async Task RunAsync()
    {
        while (!_isStopped)
        {
            await _client.PauseAsync(TimeSpan.FromSeconds(1));
            int node = _client.AnyNode();
            string topic = $"{_client.Name}-{_topics++}";
            var request = new CreateTopicsRequest
            {
                Topics = [new() { Name = topic, NumPartitions = 1 + _client.Random.Next(3), ReplicationFactor = (short)(1 + _client.Random.Next(_client.Nodes)) }],
                TimeoutMs = Client.TimeoutMs,
            };
            if (await _client.AskAsync(node, ApiKey.CreateTopics, request) is { Topics: [{ ErrorCode: ErrorCode.None }] })
            {
                _ledger.OnAcknowledged(topic);
                Acknowledged[node]++;
            }
        }
    }
}

using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Scenarios;

/// <summary>WriteTxnMarkers, which brokers send to each other.</summary>
internal static class TransactionScenarios
{
    public static Scenario[] All { get; } =
    [
        Scenario.Of("WriteTxnMarkers of nothing", ApiKey.WriteTxnMarkers, _ => new WriteTxnMarkersRequest()),
        Scenario.Of("WriteTxnMarkers to a topic that is not there", ApiKey.WriteTxnMarkers, _ => new WriteTxnMarkersRequest
        {
            Markers = [new() { ProducerId = 7, ProducerEpoch = 1, TransactionResult = true, Topics = [new() { Name = "no-such-topic", PartitionIndexes = [0, 3] }] }],
        }),
    ];
}

namespace Barnabas.Benchmarks.Scenarios.WholeRequests;

/// <summary>One record with acks=all, and one follower's fetch of that record. Counts what the leader and the follower allocate.</summary>
internal sealed class WholeReplicatedProduce : WholeProduce
{
    protected override string Kind => "whole-produce-and-follower";

    protected override int Brokers => 2;
}

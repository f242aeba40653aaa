using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Transactions;

public sealed class TransactionGateTests
{
    private static readonly TransactionPartition First = new("t", 0);
    private static readonly EnlistRequest Request = new("payments", 7, 0, [First, new("t", 1)], 2);

    [Theory]
    [InlineData(ErrorCode.None, ErrorCode.TransactionAbortable)]
    [InlineData(ErrorCode.ClusterAuthorizationFailed, ErrorCode.InvalidTxnState)]
    public void An_answer_without_partitions_is_no_consent(ErrorCode error, ErrorCode expected) =>
        Assert.Equal(expected, TransactionGate.Read(Request, new() { ErrorCode = error }).ErrorOf(First));

    [Fact]
    public void A_partition_that_was_not_attempted_gets_the_error_of_the_one_that_failed()
    {
        AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult topic = new()
        {
            Name = "t",
            ResultsByPartition = [new() { PartitionErrorCode = ErrorCode.OperationNotAttempted }, new() { PartitionIndex = 1, PartitionErrorCode = ErrorCode.UnknownTopicOrPartition }],
        };
        Assert.Equal(ErrorCode.UnknownTopicOrPartition, TransactionGate.Read(Request, new() { ResultsByTransaction = [new() { TopicResults = [topic] }] }).ErrorOf(First));
    }
}

using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class OpenTransactionListTests
{
    [Fact]
    public void Only_producers_with_an_open_transaction_are_listed()
    {
        using var fixture = new LogFixture();
        fixture.Append(Batch.Of(1, producerId: 1, epoch: 0, sequence: 0));
        Assert.Empty(fixture.Log.Producers.InTransactionUnlessStalled());
        fixture.Append(Batch.Of(1, producerId: 2, epoch: 0, sequence: 0, transactional: true));
        fixture.Append(Batch.Of(1, producerId: 3, epoch: 0, sequence: 0, transactional: true));
        fixture.Append(Batch.Marker(commit: true, 2, 0), origin: AppendOrigin.Coordinator);

        var open = Assert.Single(fixture.Log.Producers.InTransactionUnlessStalled());

        Assert.Equal((3, 2), (open.ProducerId, open.CurrentTransactionStartOffset));
        Assert.Equal(3, fixture.Log.Producers.WriterCount);
    }
}

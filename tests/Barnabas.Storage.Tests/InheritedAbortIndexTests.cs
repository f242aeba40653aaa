using Barnabas.Storage.Configuration;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class InheritedAbortIndexTests
{
    /// <summary>Apache Kafka's follower writes this if one fetch also has another producer's transaction at offset 9.</summary>
    [Fact]
    public void Stable_offset_beyond_its_marker_does_not_end_the_search()
    {
        using var fixture = new LogFixture(LogConfig.Default);
        var index = new TransactionIndex(new SegmentFile(fixture.Context.OpenFiles, Path.Combine(fixture.Path, "inherited")));
        AbortedTransaction[] written = [new(7, 0, 1, 9), new(7, 2, 3, 9)];
        Array.ForEach(written, transaction => index.Append(transaction));
        List<AbortedTransaction> found = [];

        index.Collect(fetchOffset: 0, upperBound: 4, found);

        index.Close();
        Assert.Equal(written, found);
    }
}

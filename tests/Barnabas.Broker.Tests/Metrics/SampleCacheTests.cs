using Barnabas.Broker.Background;
using Barnabas.Broker.Metrics;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Barnabas.Broker.Tests.Metrics;

public sealed class SampleCacheTests
{
    [Fact]
    public async Task Sample_is_retired_once_when_its_last_reader_has_ended()
    {
        await using var tasks = new NodeTasks(Threads.System, new FakeTimeProvider(), NullLogger.Instance);
        int taken = 0;
        List<int> retired = [];
        var cache = new SampleCache<int>(empty: 0, () => Task.FromResult(++taken), tasks) { Retire = retired.Add };
        await cache.RefreshAsync();

        using (IEnumerator<int> slowScrape = cache.Read<int>(static sample => [sample, sample]).GetEnumerator())
        {
            Assert.True(slowScrape.MoveNext());
            await cache.RefreshAsync();
            await cache.RefreshAsync();
            Assert.Equal([0, 2], retired);
            Assert.Equal(1, slowScrape.Current);
        }

        Assert.Equal([0, 2, 1], retired);
        Assert.Equal([3], cache.Read<int>(static sample => [sample]));
        Assert.Equal([0, 2, 1], retired);
    }
}

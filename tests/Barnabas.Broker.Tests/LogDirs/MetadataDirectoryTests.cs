using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Storage.Directories;
using Barnabas.Testing.Disks;

namespace Barnabas.Broker.Tests.LogDirs;

public sealed class MetadataDirectoryTests
{
    [Fact]
    public async Task A_separate_metadata_directory_is_used_by_one_process_at_a_time()
    {
        var disk = new MemoryDisk(TimeProvider.System);
        string file = Path.Combine(LogDirectory.FullPath(QuorumSite.MetadataDirectory), ".lock");
        await using (var site = await QuorumSite.StartAsync(options => options with { Disk = disk }))
        {
            Assert.Null(disk.TryLock(file));
            await site.Controller.StopAsync();
        }

        using IDisposable? other = disk.TryLock(file);
        Assert.NotNull(other);
        var refusal = await Assert.ThrowsAsync<BrokerStartException>(() => QuorumSite.StartAsync(options => options with { Disk = disk }));
        Assert.Contains("Another process uses the metadata directory", refusal.Message);
    }
}

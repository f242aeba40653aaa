using Barnabas.Client.Administration.Configs;
using Barnabas.Testing;

namespace Barnabas.Broker.Tests.LogDirs;

public sealed class CordonTests
{
    private const string Key = "cordoned.log.dirs";

    [Fact]
    public async Task Cordoned_directories_and_brokers_get_no_new_partitions()
    {
        await using var kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions
        {
            Brokers = 2,
            InMemoryDisk = true,
            InMemoryConnections = true,
            Configuration = new Dictionary<string, string> { ["log.dirs"] = "/a,/b,/c", [Key] = "/a" },
        });
        await kafka.CreateTopicAsync("first", 4);
        await Wait.UntilAsync(() => Task.FromResult(kafka.Nodes.All(static node => Count(node, "/a") + Count(node, "/b") + Count(node, "/c") == 4)));
        Assert.All(kafka.Nodes, static node => Assert.Equal((0, 2, 2), (Count(node, "/a"), Count(node, "/b"), Count(node, "/c"))));

        await AlterAsync(ConfigAlteration.Set(Key, "*"), takesReplicas: false);
        Assert.Equal("1", await BrokersOfNewTopicAsync("second"));

        await AlterAsync(ConfigAlteration.Delete(Key), takesReplicas: true);
        Assert.Equal("1,2", await BrokersOfNewTopicAsync("third"));

        static int Count(KafkaNode node, string directory) => Enumerable.Range(0, 4).Count(index => node.Disk.DirectoryExists($"{directory}/first-{index}"));

        async Task AlterAsync(ConfigAlteration alteration, bool takesReplicas)
        {
            (await kafka.Admin.IncrementalAlterConfigsAsync(
                new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> { [ConfigResource.Broker(2)] = [alteration] })).EnsureSuccess();
            await Wait.UntilAsync(() => Task.FromResult(kafka.Nodes.All(node => node.Broker.Image.Cluster.Broker(2)!.TakesNewReplicas == takesReplicas)));
        }

        async Task<string> BrokersOfNewTopicAsync(string name)
        {
            (await kafka.Admin.CreateTopicsAsync([new(name, 6, 1)])).EnsureSuccess();
            await Wait.UntilAsync(() => Task.FromResult(kafka.Broker.Image.Topics.Find(name) is not null));
            return string.Join(',', kafka.Broker.Image.Topics.Find(name)!.Partitions.SelectMany(static partition => partition.Replicas).Distinct().Order());
        }
    }
}

using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Explaining;

public sealed class HiddenTopicTests
{
    [Fact]
    public async Task Reports_name_only_the_topics_that_the_user_may_describe()
    {
        var monitor = new TestUser("monitor")
            .May(AclOperation.All, AclResourceType.Cluster, "kafka-cluster").May(AclOperation.All, AclResourceType.Topic, "orders");
        await using var kafka = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [monitor] });
        await using var producer = kafka.CreateProducer<string, string>();
        foreach (string topic in new[] { "orders", "payroll" })
        {
            await kafka.CreateTopicAsync(topic, 1);
            await producer.SendAsync(new(topic, "key", "value"));
        }

        using var directory = new TemporaryDirectory();
        string file = Path.Combine(directory.Path, "monitor");
        File.WriteAllLines(file, kafka.ClientProperties("monitor").Select(static pair => $"{pair.Key}={pair.Value}"));
        string login = $"--bootstrap-server {kafka.BootstrapServers} --command-config {file}";

        string memory = (await OurTool.RunAsync("why", $"memory {login}")).Succeeded().Out;
        string plan = (await OurTool.RunAsync("balance", login)).Succeeded().Out;

        Assert.Contains("topic orders holds", memory);
        Assert.Contains("This plan is incomplete.", plan);
        Assert.Contains("1 partition cannot be checked", plan);
        Assert.DoesNotContain("payroll", memory + plan);
    }
}

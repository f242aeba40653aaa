using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Embedding;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Verifying;

public sealed class ReplicaVerificationTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Both_tools_find_the_replicas_equal(bool isApaches)
    {
        const string Name = "replica-verification";
        if (isApaches)
        {
            ApacheKafka.Require();
        }

        await using var kafka = await ThreeBrokers.StartAsync("by-ours");
        string[] arguments = OurTool.Words($"--broker-list {kafka.BootstrapServers} --topics-include by-ours --time -2 --report-interval-ms 10 --max-wait-ms 50");

        await using var tool = isApaches
            ? RealTool.StartCommand("java", await JavaCommand.DescribeAsync("4.3", "256m", Tool.MainClass(Name, "4.3"), arguments))
            : RealTool.Start([Name, .. arguments]);

        Assert.DoesNotContain("match", await tool.SeeAsync(": max lag is 0 for partition by-ours-0 at offset 1 among 1 partitions\n"));
    }
}

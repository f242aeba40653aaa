using System.Text.RegularExpressions;
using Barnabas.Tools.EndToEnd.Tests.Documentation;
using Barnabas.Tools.EndToEnd.Tests.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Server;

public sealed class StartScriptTests
{
    /// <summary>What the last run said before it died is what its operator looks for.</summary>
    [Fact]
    public async Task Start_in_the_background_keeps_the_log_of_the_run_before()
    {
        using var checkout = new Checkout();
        string log = Path.Combine(checkout.Root, "logs", "kafkaServer.out");
        foreach (string name in (string[])["first", "second"])
        {
            await using var shell = checkout.Start($"bin/kafka-server-start.sh -daemon {name}.properties");
            Assert.Contains($"{name}.properties", (await shell.EndAsync()).Failed().Error);
        }

        Assert.Contains("first.properties", await File.ReadAllTextAsync(log));
    }

    [Fact]
    public async Task Broker_without_a_configuration_file_is_stopped_by_its_id()
    {
        using var checkout = new Checkout();
        // No other broker of this machine has it.
        const string Id = "90210";
        await using var broker = checkout.Start($"exec bin/barnabas server start --override node.id={Id} --override listeners=PLAINTEXT://localhost:0 --override log.dirs=data");
        await broker.SeeAsync("Barnabas listens on");
        await using var stop = checkout.Start($"bin/kafka-server-stop.sh --node-id={Id}");
        Assert.Contains("(no configuration file)", (await stop.EndAsync()).Succeeded().Out);
        (await broker.EndAsync()).Succeeded();
    }

    [Fact]
    public async Task Shipped_files_make_a_cluster_that_keeps_three_copies()
    {
        using var checkout = new Checkout();
        var ports = "19092 19093 29092 29093 39092 39093".Split(' ').ToDictionary(static port => port, static _ => $"{Ports.Next()}");
        foreach (string file in Directory.GetFiles(Path.Combine(checkout.Root, "config", "cluster")))
        {
            await File.WriteAllTextAsync(file, Regex.Replace(await File.ReadAllTextAsync(file), "[123]909[23]", port => ports[port.Value]));
        }

        await using RealTool first = Start(1), second = Start(2), third = Start(3);
        await Task.WhenAll(new[] { first, second, third }.Select(static node => node.SeeAsync("Barnabas listens on")));

        string topics = $"bin/kafka-topics.sh --bootstrap-server localhost:{ports["19092"]} --topic orders";
        await using var creating = checkout.Start($"{topics} --create");
        (await creating.EndAsync()).Succeeded();
        await Until.ReachedAsync("the topic has three replicas", async () =>
        {
            await using var describing = checkout.Start($"{topics} --describe");
            return Regex.IsMatch((await describing.EndAsync()).Out, @"Isr: \d,\d,\d");
        });
        await Until.ReachedAsync("two of them must have each record", async () =>
        {
            await using var describing = checkout.Start(
                $"bin/kafka-configs.sh --bootstrap-server localhost:{ports["19092"]} --describe --all --topic orders");
            return (await describing.EndAsync()).Out.Contains(" min.insync.replicas=2", StringComparison.Ordinal);
        });

        RealTool Start(int id) => checkout.Start(
            $"bin/kafka-storage.sh format -t tUhPDcXgTYqq51kyxS8Cjg -c config/cluster/server-{id}.properties && exec bin/kafka-server-start.sh config/cluster/server-{id}.properties");
    }
}

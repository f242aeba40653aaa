using System.Formats.Tar;
using System.IO.Compression;
using Barnabas.Broker;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Cli.Server;
using Barnabas.Tools.Tests.Status;

namespace Barnabas.Tools.Tests.Server;

/// <summary>A node starts with the data and the settings that it had in 0.2.0. tests/data/README.md describes the archive.</summary>
[Slow]
public sealed class EarlierSettingsTests
{
    [Fact]
    public async Task Node_that_names_ZooKeeper_keeps_the_data_that_it_wrote_in_KRaft_mode()
    {
        using var copy = new TemporaryDirectory();
        await using var zipped = new GZipStream(File.OpenRead(Repository.Data("released", "settings", "0.2.0.tar.gz")), CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(zipped, copy.Path, overwriteFiles: false);
        string address = $"127.0.0.1:{Ports.Next()}", controller = $"127.0.0.1:{Ports.Next()}";
        string[] settings =
        [
            $"zookeeper.connect=127.0.0.1:{Ports.Next()}", $"log.dirs={copy.Combine("data")}", "node.id=1",
            $"listeners=PLAINTEXT://{address},CONTROLLER://{controller}", "controller.listener.names=CONTROLLER",
            $"controller.quorum.voters=1@{controller}", "transaction.state.log.num.partitions=1",
            "log.retention.ms=-1", "offsets.topic.num.partitions=1", "group.initial.rebalance.delay.ms=0",
        ];
        var configuration = BrokerConfiguration.Parse(ServerProperties.Read(file: null, settings, environment: null));

        await using KafkaBroker node = await KafkaBroker.StartAsync(new BrokerOptions { Configuration = configuration });

        string read = await new OnCall(address).RunAsync(
            "console-consumer --topic orders --group billing --from-beginning --isolation-level read_committed --max-messages 1");
        Assert.Equal("a book", read.TrimEnd());
        Assert.Contains("zookeeper.connect", configuration.KeysNotActedOn);
    }
}

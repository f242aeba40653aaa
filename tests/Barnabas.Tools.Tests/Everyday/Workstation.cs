using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Client.Consuming;
using Barnabas.Testing;
using Barnabas.Tools.Running;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.Tests.Everyday;

/// <summary>A user with a broker, variables and a configuration directory of their own. Owned by one test.</summary>
public abstract class Workstation : IAsyncLifetime
{
    protected const string ServersVariable = "BARNABAS_BOOTSTRAP_SERVER";

    protected KafkaCluster Kafka { get; private set; } = null!;

    protected string Home { get; } = Directory.CreateTempSubdirectory("barnabas-home-").FullName;

    protected Dictionary<string, string> Variables { get; } = [];

    protected virtual Dictionary<string, string> BrokerSettings => [];

    public async ValueTask InitializeAsync()
    {
        Kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true, Configuration = BrokerSettings });
        await Kafka.CreateTopicAsync("orders", 3);
        Variables["XDG_CONFIG_HOME"] = Home;
        Variables[ServersVariable] = Kafka.BootstrapServers;
    }

    public async ValueTask DisposeAsync()
    {
        await Kafka.DisposeAsync();
        Directory.Delete(Home, recursive: true);
        GC.SuppressFinalize(this);
    }

    protected static byte[] SavedOnWindows(string text, string encoding) =>
        [.. Encoding.GetEncoding(encoding).Preamble, .. Encoding.GetEncoding(encoding).GetBytes(text.ReplaceLineEndings("\r\n"))];

    protected async Task<string[]> LinesAsync(string command, string input = "") =>
        (await RunAsync(command, Encoding.UTF8.GetBytes(input))).Succeeded().Lines;

    protected async Task<string> ErrorAsync(string command, string input = "") =>
        (await RunAsync(command, Encoding.UTF8.GetBytes(input))).Failed().Error;

    /// <summary>What a command that succeeds writes to standard error.</summary>
    protected async Task<string> NotesAsync(string command, string input = "") =>
        (await RunAsync(command, Encoding.UTF8.GetBytes(input))).Succeeded().Error;

    /// <summary>All records of a topic, partition by partition, as the client library reads them.</summary>
    protected async Task<ConsumerRecord<byte[]?, byte[]?>[]> ReadAsync(string topic)
    {
        var partitions = (await Kafka.Admin.DescribeTopicsAsync([topic]))[topic].Value.Partitions
            .ToDictionary(one => new TopicPartition(topic, one.Partition), static _ => OffsetSpec.Latest);
        long count = (await Kafka.Admin.ListOffsetsAsync(partitions)).EnsureSuccess().Sum(static end => end.Value.Offset);
        await using var consumer = Kafka.CreateConsumer<byte[]?, byte[]?>($"check-{Guid.NewGuid()}");
        consumer.Assign([.. partitions.Keys]);
        var records = await consumer.ReadAllAsync().Take((int)count).ToArrayAsync().AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        return [.. records.OrderBy(static record => record.Partition)];
    }

    /// <summary>Returns the prefix of records with this schema.</summary>
    protected async Task<byte[]> RegisterAsync(string subject, string schema, string flags = "")
    {
        await File.WriteAllTextAsync(Path.Combine(Home, "schema"), schema);
        string[] lines = await LinesAsync($"schemas register --subject {subject} --file ~/schema --output json {flags}");
        return [0, 0, 0, 0, (byte)JsonNode.Parse(string.Concat(lines))![0]!["id"]!];
    }

    /// <summary>A ~ stands for <see cref="Home"/>.</summary>
    protected async Task<ToolResult> RunAsync(string command, byte[] input, MemoryStream? pipe = null)
    {
        string[] words = Array.ConvertAll(OurTool.Words(command), word => word.Replace("~", Home));
        using var output = pipe ?? new MemoryStream();
        using var error = new StringWriter { NewLine = "\n" };
        var context = new ToolContext(new MemoryStream(input), output, error) { Variables = Variables.GetValueOrDefault };
        int code = await ToolRunner.RunAsync(Cli.CommandCatalog.Find(words[0])!, words[1..], context, default)
            .WaitAsync(TimeSpan.FromMinutes(1));
        return new ToolResult(code, Encoding.UTF8.GetString(output.ToArray()), error.ToString());
    }
}

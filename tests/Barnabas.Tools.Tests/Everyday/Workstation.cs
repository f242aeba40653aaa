using System.Text;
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

    public async ValueTask InitializeAsync()
    {
        Kafka = await KafkaCluster.StartAsync(new KafkaClusterOptions { InMemoryDisk = true });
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

using System.Globalization;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Barnabas.Tools.EndToEnd.Tests.Terminal;
using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Documentation;

/// <summary>
/// The first minutes of a new user, as the README has them: each command is pasted into a terminal, from the start of the broker to its stop, and what the
/// terminal shows is what the README has below it. Only the broker's port is another.
/// </summary>
public sealed partial class ReadmeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_first_minutes_go_as_the_readme_says(bool isOfLastRelease)
    {
        string readme = isOfLastRelease ? await Promise.ReadAsync("README.md") : Repository.Read("README.md");
        string section = readme[readme.IndexOf("## From the command line", StringComparison.Ordinal)..];
        section = section[..section.IndexOf("\n#", 1, StringComparison.Ordinal)];
        using var checkout = new Checkout();
        string port = Ports.Next().ToString(CultureInfo.InvariantCulture);
        string config = Path.Combine(checkout.Root, "config", "server.properties");
        await File.WriteAllTextAsync(config, (await File.ReadAllTextAsync(config)).Replace("9092", port, StringComparison.Ordinal));
        int commands = 0;
        try
        {
            foreach (Match block in Block().Matches(section))
            {
                string[] pasted = block.Groups["commands"].Value.Split('\n', StringSplitOptions.RemoveEmptyEntries);
                foreach (string command in pasted)
                {
                    string line = $"export BARNABAS_BOOTSTRAP_SERVER=localhost:9092; {command}".Replace("9092", port, StringComparison.Ordinal);
                    await RunAsync(checkout, line, command == pasted[^1] ? block.Groups["output"].Value : "");
                    commands++;
                }
            }
        }
        finally
        {
            await using var stop = checkout.Start($"bin/kafka-server-stop.sh {config} || true");
            await stop.EndAsync();
            await StoppedAsync(config);
        }

        Assert.True(commands >= 6, $"The README has {commands} commands.");
    }

    /// <param name="checkout">Where the shell stands.</param>
    /// <param name="command">What is pasted.</param>
    /// <param name="expected">All that the terminal shows; empty if the README says nothing of it.</param>
    private static async Task RunAsync(Checkout checkout, string command, string expected)
    {
        if (expected.Length == 0)
        {
            await using var shell = checkout.Start(command);
            (await shell.EndAsync()).Succeeded();
            if (command.Contains("server start", StringComparison.Ordinal))
            {
                string log = Path.Combine(checkout.Root, "logs", "kafkaServer.out");
                int port = int.Parse(PortOf().Match(await File.ReadAllTextAsync(Path.Combine(checkout.Root, "config", "server.properties"))).Groups[1].Value, CultureInfo.InvariantCulture);
                await Until.ReachedAsync($"the broker listens; see {log}", () => Task.FromResult(Listens(port)));
            }

            return;
        }

        await using var terminal = TerminalRun.StartCommand("/bin/bash", ["-c", $"cd '{checkout.Root}' && {command}"]);
        string shown = TerminalRun.Shown((await terminal.EndAsync()).Succeeded().Out);
        Assert.Equal(Time().Replace(expected, ""), Time().Replace(shown, ""));
    }

    private static bool Listens(int port)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Connect("localhost", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>The broker writes until its end: its directory cannot go before.</summary>
    private static Task StoppedAsync(string config) => Until.ReachedAsync("the broker has ended", () => Task.FromResult(!Directory.EnumerateDirectories("/proc").Any(process =>
    {
        try
        {
            string directory = File.ResolveLinkTarget(Path.Combine(process, "cwd"), returnFinalTarget: true)?.FullName ?? "";
            return directory == Path.GetDirectoryName(Path.GetDirectoryName(config)) && File.ReadAllText(Path.Combine(process, "comm")).StartsWith("barnabas", StringComparison.Ordinal);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Not ours, or gone.
            return false;
        }
    })));

    [GeneratedRegex("^```sh\n(?<commands>(.*\n)*?)```\n(```text\n(?<output>(.*\n)*?)```)?", RegexOptions.Multiline)]
    private static partial Regex Block();

    [GeneratedRegex(@"[\d-]{10} [\d:]{8}Z")]
    private static partial Regex Time();

    [GeneratedRegex(@"listeners=PLAINTEXT://localhost:(\d+)")]
    private static partial Regex PortOf();
}

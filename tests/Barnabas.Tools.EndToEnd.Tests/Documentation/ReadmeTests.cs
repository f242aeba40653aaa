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
    private const int Interrupted = 130;

    [Fact]
    public async Task The_first_minutes_go_as_the_readme_says()
    {
        string readme = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "README.md"));
        string section = readme[readme.IndexOf("## Use it with Kafka's tools", StringComparison.Ordinal)..];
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
                    await RunAsync(checkout, command.Replace("localhost:9092", $"localhost:{port}", StringComparison.Ordinal), command == pasted[^1] ? block.Groups["output"].Value : "");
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
            if (command.Contains("server-start", StringComparison.Ordinal))
            {
                string log = Path.Combine(checkout.Root, "logs", "kafkaServer.out");
                int port = int.Parse(PortOf().Match(await File.ReadAllTextAsync(Path.Combine(checkout.Root, "config", "server.properties"))).Groups[1].Value, CultureInfo.InvariantCulture);
                await Until.ReachedAsync($"the broker listens; see {log}", () => Task.FromResult(Listens(port)));
            }

            return;
        }

        await using var terminal = TerminalRun.StartCommand("/bin/bash", ["-c", $"cd '{checkout.Root}' && {command}"]);
        if (command.StartsWith("bin/kafka-console-consumer.sh", StringComparison.Ordinal))
        {
            // It reads until Ctrl-C.
            await terminal.SeeAsync(output => Shown(output) == expected, $"exactly what the README has below '{command}'");
            await terminal.WriteAsync(TerminalRun.CtrlC);
            Assert.Equal(Interrupted, (await terminal.EndAsync()).ExitCode);
            return;
        }

        Assert.Equal(expected, Shown((await terminal.EndAsync()).Succeeded().Out));
    }

    /// <summary>What is to be read at the terminal, without colours and without blanks around it.</summary>
    private static string Shown(string output) => Trailing().Replace(Control().Replace(output, ""), "\n").Trim('\n') + "\n";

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

    [GeneratedRegex(@"\x1b\[[\d;?]*[A-Za-z]|\x1b[=>]|\r")]
    private static partial Regex Control();

    [GeneratedRegex(@" +\n")]
    private static partial Regex Trailing();

    [GeneratedRegex(@"listeners=PLAINTEXT://localhost:(\d+)")]
    private static partial Regex PortOf();
}

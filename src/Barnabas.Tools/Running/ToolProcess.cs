using System.CommandLine;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Tools.Running;

/// <summary>Runs a tool as a process: on the standard streams, and with signals that stop it cleanly. Stateless.</summary>
internal static class ToolProcess
{
    /// <summary>Runs one tool to completion.</summary>
    /// <returns>The exit code; 129 after SIGHUP, 130 after Ctrl-C, 143 after SIGTERM.</returns>
    public static Task<int> RunAsync(Tool tool, IReadOnlyList<string> arguments) =>
        RunAsync((context, cancellation) => ToolRunner.RunAsync(tool, arguments, context, cancellation));

    /// <summary>Runs a root command.</summary>
    /// <param name="root">Creates the command for the standard streams.</param>
    /// <param name="tools">The tools that it contains.</param>
    /// <param name="arguments">The whole command line.</param>
    public static Task<int> RunAsync(RootCommand root, IEnumerable<Tool> tools, IReadOnlyList<string> arguments) => RunAsync((context, cancellation) =>
    {
        foreach (var tool in tools)
        {
            var command = tool.ToCommand(context);
            // The list of all commands would be too long with examples. Each command has them in its own help.
            command.Description = tool.Summary.Split('\n')[0];
            root.Add(command);
        }

        return ToolRunner.RunAsync(root, arguments, context, cancellation);
    });

    private static async Task<int> RunAsync(Func<ToolContext, CancellationToken, Task<int>> run)
    {
        using var stop = new CancellationTokenSource();
        var request = new StopRequest(TimeProvider.System);
        using var signals = StopSignals.Listen(signal =>
        {
            bool isClean = request.Take(signal);
            if (isClean)
            {
                stop.Cancel();
            }

            return isClean;
        });
        using var console = Utf8Console.Enter();
        var context = new ToolContext(StandardInput(), StandardOutput.Open(), new LossyWriter(Console.Error))
        {
            IsTerminal = !Console.IsOutputRedirected,
            IsInputTerminal = !Console.IsInputRedirected,
            Size = static () => (Console.WindowWidth, Console.WindowHeight),
            Variables = static name => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null,
            OnKey = Console.IsInputRedirected ? null : ReadKeys,
            // For payloads and names, not for secrets. Loading the cryptography library would take milliseconds.
            Random = new Random(HashCode.Combine(Environment.ProcessId, TimeProvider.System.GetTimestamp())),
        };
        try
        {
            int code = await run(context, stop.Token).ConfigureAwait(false);
            return request.ExitCode ?? code;
        }
        catch (IOException) when (request is { HasHungUp: true, ExitCode: { } code })
        {
            // The tool was reading from the terminal that is gone.
            return code;
        }
    }

    /// <summary>
    /// Opens standard input. The runtime's own stream reads a terminal key by key and does not treat Ctrl-D as the end of the input.
    /// </summary>
    private static Stream StandardInput() => OperatingSystem.IsWindows()
        ? TypedText.OfConsole() ?? Console.OpenStandardInput()
        : new FileStream(new SafeFileHandle(0, ownsHandle: false), FileAccess.Read, bufferSize: 1, isAsync: false);

    /// <summary>Reads keys on a separate background thread, because a read from a terminal cannot be interrupted.</summary>
    private static void ReadKeys(Action<char> pressed) => new Thread(() =>
    {
        try
        {
            while (true)
            {
                pressed(Console.ReadKey(intercept: true).KeyChar);
            }
        }
        catch (IOException)
        {
            // The terminal is gone, which must not end the process before its cleanup.
        }
    })
    { IsBackground = true, Name = "keys" }.Start();
}

using System.Reflection;
using Barnabas.Samples.Tests.Compilation;

namespace Barnabas.Samples.Tests.Running;

/// <summary>Runs a program that ends by itself, in this process: one at a time, since there is one console.</summary>
internal static class SampleRun
{
    private static readonly SemaphoreSlim OneConsole = new(1, 1);

    /// <summary>What it prints, line by line.</summary>
    public static async Task<string[]> OfAsync(string name, params string[] arguments) =>
        (await OfAsync(Assembly.Load(Sample.Assembly(name)), arguments)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>What a program prints.</summary>
    public static async Task<string> OfAsync(Assembly program, string[] arguments)
    {
        await OneConsole.WaitAsync();
        TextWriter console = Console.Out;
        var output = new StringWriter { NewLine = "\n" };
        try
        {
            Console.SetOut(TextWriter.Synchronized(output));
            await Task.Run(() => program.EntryPoint!.Invoke(null, [arguments])).WaitAsync(SampleCluster.Bound);
        }
        finally
        {
            Console.SetOut(console);
            OneConsole.Release();
        }

        return output.ToString();
    }
}

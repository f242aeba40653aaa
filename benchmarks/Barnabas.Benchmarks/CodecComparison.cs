using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Benchmarks;

/// <summary>
/// Compares the CPU time of the managed lz4 with that of the system's library. The two take turns in one process, so that the load of the machine
/// affects both alike.
/// </summary>
internal static class CodecComparison
{
    private const int Rounds = 15;
    private const int BytesPerRound = 16 << 20;

    public static void Run()
    {
        Console.WriteLine("| codec | batch | operation | managed, MB per CPU second | system, MB per CPU second | CPU time, managed to system |");
        Console.WriteLine("|---|---|---|---|---|---|");
        Compare(new Lz4Codec(brokenHeaderChecksum: false, ManagedLz4.Instance), SystemLz4.Instance is { } lz4 ? new Lz4Codec(false, lz4) : null);
    }

    private static void Compare(ICompressionCodec managed, ICompressionCodec? system)
    {
        if (system is null)
        {
            Console.WriteLine($"This machine has no system library for {managed.Codec}.");
            return;
        }

        using var target = new PooledBuffer();
        foreach (int size in new[] { 16 << 10, 1 << 20 })
        {
            byte[] batch = Json(size);
            target.Clear();
            system.Compress(batch, system.Levels.Default, target);
            byte[] compressed = target.WrittenMemory.ToArray();
            Report("compress", codec => codec.Compress(batch, codec.Levels.Default, target));
            Report("decompress", codec => codec.Decompress(compressed, size, target));

            void Report(string name, Action<ICompressionCodec> operation)
            {
                // The first half of the rounds only lets the JIT compiler finish.
                (double Managed, double System)[] rounds =
                    [.. Enumerable.Range(0, 2 * Rounds).Select(_ => (Seconds(managed), Seconds(system))).ToArray().Skip(Rounds)];
                double ofManaged = Median(rounds.Select(static round => round.Managed)), ofSystem = Median(rounds.Select(static round => round.System));
                Console.WriteLine(
                    $"| {managed.Codec} | {size >> 10} KiB | {name} | {BytesPerRound / ofManaged / 1e6:0} | {BytesPerRound / ofSystem / 1e6:0} | {ofManaged / ofSystem:0.0} |");

                double Seconds(ICompressionCodec codec)
                {
                    TimeSpan before = Environment.CpuUsage.TotalTime;
                    for (int done = 0; done < BytesPerRound; done += size)
                    {
                        target.Clear();
                        operation(codec);
                    }

                    return (Environment.CpuUsage.TotalTime - before).TotalSeconds;
                }
            }
        }
    }

    private static double Median(IEnumerable<double> values) => values.Order().ElementAt(Rounds / 2);

    private static byte[] Json(int size)
    {
        string[] states = ["created", "paid", "shipped", "returned"];
        var random = new Random(7);
        var text = new StringBuilder();
        while (text.Length < size)
        {
            text.Append($$"""{"order":{{random.Next()}},"customer":"c{{random.Next(5000)}}","state":"{{states[random.Next(4)]}}","cents":{{random.Next(99999)}}}""");
        }

        return Encoding.ASCII.GetBytes(text.ToString(0, size));
    }
}

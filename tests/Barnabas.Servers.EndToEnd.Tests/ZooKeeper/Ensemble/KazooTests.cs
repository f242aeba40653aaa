using System.Diagnostics;
using Barnabas.ZooKeeper.Tests;

namespace Barnabas.Servers.EndToEnd.Tests.ZooKeeper.Ensemble;

/// <summary>An independent client's recipes on three processes. <c>Scripts/kazoo_recipes.py</c> runs them and checks their promises.</summary>
public sealed class KazooTests(ITestOutputHelper output) : ProcessLab
{
    [Fact]
    public async Task Locks_elections_watches_counters_and_queues_keep_their_promises_while_servers_are_killed()
    {
        Tool.RequirePython("kazoo");
        ServerFiles[] files = ConfigureEnsemble("snapCount=300");
        ChildProcess[] servers = [.. files.Select(Spawn)];
        await Task.WhenAll(files.Select(server => server.ServesAsync()));
        using Process recipes = Tool.StartPython("kazoo", "kazoo_recipes.py", [AddressOf(files)]);
        Task<string> errors = recipes.StandardError.ReadToEndAsync();
        try
        {
            await AskAsync("progress");
            for (int round = 0; round < Tier.Choose(3, 3, 40); round++)
            {
                int leader = await LeaderAsync(files);
                if (round % 4 == 2)
                {
                    // The next leader has to expire the session.
                    await AskAsync("crash");
                }

                await RestartAsync((round % 3) switch { 0 => [leader], 1 => [(leader + 1) % 3], _ => [0, 1, 2] });
                await AskAsync("progress");
            }

            recipes.StandardInput.Close();
            output.WriteLine(await ExpectAsync("ok"));
        }
        finally
        {
            recipes.Kill(entireProcessTree: true);
        }

        async Task RestartAsync(int[] victims)
        {
            await Task.WhenAll(victims.Select(victim => servers[victim].DisposeAsync().AsTask()));
            if (victims.Length < servers.Length)
            {
                // The victim has to catch up with what the others write meanwhile.
                await LeaderAsync(files);
            }

            Array.ForEach(victims, victim => servers[victim] = Spawn(files[victim]));
        }

        async Task AskAsync(string command)
        {
            // A script that has found a fault has exited, and its output says why.
            await (recipes.HasExited ? Task.CompletedTask : recipes.StandardInput.WriteLineAsync(command));
            await ExpectAsync("done");
        }

        async Task<string> ExpectAsync(string word)
        {
            string line = await recipes.StandardOutput.ReadLineAsync().WaitAsync(Patience) ?? "";
            if (!line.StartsWith(word, StringComparison.Ordinal))
            {
                Assert.Fail($"{line}\n{await recipes.StandardOutput.ReadToEndAsync().WaitAsync(Patience)}{await errors.WaitAsync(Patience)}");
            }

            return line;
        }
    }
}

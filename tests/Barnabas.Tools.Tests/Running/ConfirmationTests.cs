using System.CommandLine;
using System.Text;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tests.Running;

public sealed class ConfirmationTests
{
    [Fact]
    public async Task Each_question_follows_its_preview_and_gets_its_own_answer()
    {
        using var screen = new MemoryStream();
        using var error = new StreamWriter(screen) { AutoFlush = true, NewLine = "\n" };
        var context = new ToolContext(new MemoryStream("y\r\nyes\n"u8.ToArray()), screen, error) { IsInputTerminal = true };

        int code = await ToolRunner.RunAsync(new TwoSteps(), ["--bootstrap-server", "localhost:1"], context, CancellationToken.None);

        Assert.Equal(0, code);
        Assert.Matches(
            @"^Preview 1\nOn .*takes step 1.\nGo on\? \[y/N\] Preview 2\nOn .*takes step 2.\nGo on\? \[y/N\] $",
            Encoding.UTF8.GetString(screen.ToArray()));
    }

    private sealed class TwoSteps : Tool
    {
        private readonly Connection _connection = new();

        internal override string Name => "steps";

        internal override string Summary => "Asks twice.";

        internal override string[] Examples => [];

        internal override IEnumerable<Option> Options => [Confirmation.Yes, .. _connection.All];

        private Confirmation Confirmation => field ??= new Confirmation(_connection);

        internal override async Task<int> RunAsync(Invocation run)
        {
            foreach (int step in (int[])[1, 2])
            {
                run.Results.Tell($"Preview {step}");
                await Confirmation.RequireAsync(run, $"takes step {step}");
            }

            return 0;
        }
    }
}

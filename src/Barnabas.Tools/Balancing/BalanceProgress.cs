using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Balancing;

/// <summary>Shows how far the moves are: a bar on a terminal, and a line for each event in a pipe. Owned by one run.</summary>
internal sealed class BalanceProgress(Invocation run) : IDisposable
{
    private const int Width = 30;

    private HashSet<string> _standing = [];
    private long _total = 1;

    private bool HasBar => run.Context.IsTerminal && run.Results.Form == OutputForm.Table;

    public void Show(Round round)
    {
        ClearLine();
        HashSet<string> standing = [.. BalanceText.Few([.. round.Refusals, .. round.Waits])];
        foreach (string line in standing.Except(_standing))
        {
            run.Context.Error.WriteLine(PrintableText.Line(line));
        }

        _standing = standing;
        if (HasBar)
        {
            long left = round.BytesLeft + round.PartitionsLeft;
            _total = Math.Max(_total, left);
            double done = 1 - ((double)left / _total);
            string bar = new string('█', (int)(done * Width)).PadRight(Width, '░');
            string partitions = Wording.Count(round.PartitionsLeft, "partition");
            run.Out.Write($"{bar} {(int)(done * 100)} %  {partitions}, {Wording.Size(round.BytesLeft)} to go");
        }
        else
        {
            round.Events.ForEach(remark => run.Results.Tell(PrintableText.Line($"{remark}.")));
        }

        run.Out.Flush();
    }

    public void Dispose() => ClearLine();

    private void ClearLine()
    {
        if (HasBar)
        {
            run.Context.Screen.Write("\r\e[K");
            run.Out.Flush();
        }
    }
}

using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>Shows a bar on a terminal, and otherwise a line on standard error now and then. Owned by one run.</summary>
internal sealed class RestoreProgress(Invocation run, Func<long, string> format) : IDisposable
{
    private const int Width = 30;

    private static readonly TimeSpan BetweenBars = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BetweenLines = TimeSpan.FromSeconds(10);

    private long? _shownAt;
    private bool _isDrawn;

    private bool HasBar => run.Context.IsTerminal && run.Results.Form == OutputForm.Table;

    public void Show(long done, long total)
    {
        // A short run needs no lines.
        _shownAt ??= HasBar ? null : run.Context.Time.GetTimestamp();
        if (_shownAt is not { } last || run.Context.Time.GetElapsedTime(last) >= (HasBar ? BetweenBars : BetweenLines))
        {
            _shownAt = run.Context.Time.GetTimestamp();
            double share = Math.Min(1, (double)done / Math.Max(total, 1));
            Draw(share, $"{(int)(share * 100)} % of {format(total)}");
        }

        if (done >= total)
        {
            Clear();
        }
    }

    public void Dispose() => Clear();

    private void Draw(double share, string text)
    {
        if (!HasBar)
        {
            run.Context.Error.WriteLine($"Read {text}.");
            return;
        }

        Clear();
        run.Out.Write($"{new string('█', (int)(share * Width)).PadRight(Width, '░')} {text}");
        run.Out.Flush();
        _isDrawn = true;
    }

    private void Clear()
    {
        if (_isDrawn)
        {
            run.Context.Screen.Write("\r\e[K");
            run.Out.Flush();
            _isDrawn = false;
        }
    }
}

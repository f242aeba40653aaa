using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Measuring;

/// <summary>The clock of a measurement, which starts at zero, and its lines of text, which JSON output leaves out. Thread-safe.</summary>
internal sealed class ConsumeReport(Invocation run, ConsumePlan plan)
{
    private readonly Lock _printing = new();
    private readonly DateTimeOffset _start = run.Context.Time.GetLocalNow();
    private readonly long _began = run.Context.Time.GetTimestamp();

    public long NowMs => (long)run.Context.Time.GetElapsedTime(_began).TotalMilliseconds;

    public bool IsText => run.Results.Form != OutputForm.Json;

    public string Date(long atMs) => plan.Dates.Text(_start.AddMilliseconds(atMs));

    public void WarnOfTimeout()
    {
        var output = IsText ? run.Out : run.Context.Error;
        output.WriteLine(plan.TimeoutWarning);
        output.Flush();
    }

    public void Tell(string line)
    {
        if (!IsText)
        {
            return;
        }

        lock (_printing)
        {
            run.Out.WriteLine(line);
            run.Out.Flush();
        }
    }
}

using Barnabas.Metadata.Control.Recovery;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// Passes the controller's questions about logs to the part that answers them, and holds the reports until they are sent.
/// A report that gets lost on its way is asked for again. Thread-safe.
/// </summary>
/// <param name="send">Makes the owner call <see cref="Take"/> soon.</param>
internal sealed class SurveyMailbox(Action send)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<LogQuestion, ReplicaLog> _reports = [];

    /// <summary>Begins to answer questions, without waiting. Set before the node starts, unless it answers none.</summary>
    public Action<IReadOnlyList<LogQuestion>>? Reporter { get; set; }

    public void Ask(IReadOnlyList<LogQuestion> questions)
    {
        if (questions.Count > 0)
        {
            Reporter?.Invoke(questions);
        }
    }

    public void Add(List<LogReport> reports)
    {
        lock (_gate)
        {
            reports.ForEach(report => _reports[report.Question] = report.Log);
        }

        // The controller asks for an unreadable log again in its response, so sending that at once would never end.
        if (reports.Exists(static report => report.Log.IsReadable))
        {
            send();
        }
    }

    /// <summary>Removes the reports for one heartbeat. Returns null if this node answers no questions.</summary>
    public List<LogReport>? Take()
    {
        lock (_gate)
        {
            if (_reports.Count == 0)
            {
                return Reporter is null ? null : [];
            }

            List<LogReport> taken = [.. _reports.Take(SurveyField.MaxEntries).Select(static pair => new LogReport(pair.Key, pair.Value))];
            taken.ForEach(report => _reports.Remove(report.Question));
            return taken;
        }
    }
}

using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;

namespace Barnabas.Client.Tables.Reading;

/// <summary>Passes the latest surveys from the loop that makes them to their readers, and requests for more back. Thread-safe.</summary>
internal sealed class Surveys(TimeProvider time) : IDisposable
{
    private readonly LoopSignal _request = new(time);
    private volatile TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TopicSurvey? _described;
    private volatile TopicSurvey? _measured;
    private volatile KafkaException? _failure;
    private long _round;

    /// <summary>The latest survey, without offsets. It does not wait for the partitions' leaders.</summary>
    public TopicSurvey? Described => _described;

    /// <summary>The latest survey with offsets.</summary>
    public TopicSurvey? Measured => _measured;

    /// <summary>Why the last survey has failed; null if it has not.</summary>
    public KafkaException? Failure { get => _failure; set => _failure = value; }

    /// <summary>The number of the first round that begins after this moment.</summary>
    public long NextRound => Interlocked.Read(ref _round) + 1;

    /// <summary>Asks for a survey soon, and returns the <see cref="NextRound"/>.</summary>
    public long Request()
    {
        long round = NextRound;
        _request.Signal();
        return round;
    }

    /// <summary>Waits for the topic's description from this round or a later one.</summary>
    public async Task<TopicSurvey> DescribedAsync(long round, CancellationToken cancellation)
    {
        while (true)
        {
            Task next = _next.Task;
            if (_described is { } survey && survey.Round >= round)
            {
                return survey;
            }

            await next.WaitAsync(cancellation).ConfigureAwait(false);
        }
    }

    public long BeginRound() => Interlocked.Increment(ref _round);

    public void OnDescribed(TopicSurvey survey)
    {
        _described = survey;
        TaskCompletionSource arrived = _next;
        _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
        arrived.SetResult();
    }

    public void OnMeasured(TopicSurvey survey)
    {
        _measured = survey;
        _failure = null;
    }

    /// <summary>Waits for a <see cref="Request"/>, but at most for this time.</summary>
    public ValueTask WaitForRequestAsync(long ms) => _request.WaitAsync(ms);

    public void Dispose() => _request.Dispose();
}

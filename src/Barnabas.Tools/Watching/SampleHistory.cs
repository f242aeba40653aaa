using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Errors;

namespace Barnabas.Tools.Watching;

/// <summary>Surveys a cluster for <c>top</c>, and keeps the latest samples, from which the rates follow. Owned by one run.</summary>
internal sealed class SampleHistory(BrokerCalls calls, bool withInternal)
{
    /// <summary>
    /// The period over which reading rates are averaged. Groups commit only every few seconds, so shorter periods would make the rates jump.
    /// </summary>
    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(15);

    /// <summary>Without a quorum there is no answer, and the other figures must not wait long for it.</summary>
    private static readonly CallOptions QuorumTimeout = new() { Timeout = TimeSpan.FromSeconds(3) };

    private readonly Survey _survey = new(calls, SurveyParts.Transactions | SurveyParts.Commits);
    private readonly MachineConnections _connections = new();
    private readonly List<ClusterSample> _samples = [];
    private readonly long _began = calls.Time.GetTimestamp();

    /// <exception cref="KafkaException">The cluster does not respond or does not describe its topics.</exception>
    public async Task<ClusterActivity> SampleAsync(CancellationToken cancellation)
    {
        await SurveyAsync().WaitAsync(cancellation).ConfigureAwait(false);
        var sample = ClusterSample.Of(_survey, calls.Time.GetElapsedTime(_began, _survey.MeasuredAt));
        sample = await WithControllerAsync(sample, cancellation).ConfigureAwait(false);
        _samples.Add(sample with { Connections = await _connections.CountAsync(sample.Brokers, cancellation).ConfigureAwait(false) });

        // Two samples are always kept: the last one and one to compare it with.
        while (_samples.Count > 2 && sample.At - _samples[0].At > RateWindow)
        {
            _samples.RemoveAt(0);
        }

        return ClusterActivity.Of(_samples, withInternal);
    }

    private async Task SurveyAsync()
    {
        await calls.ConnectAsync().ConfigureAwait(false);
        try
        {
            await _survey.UpdateAsync(TimeSpan.Zero).ConfigureAwait(false);
        }
        catch (KafkaException e) when (ErrorTable.Get(e.Code).IsRetriable)
        {
            // The broker that was asked for the metadata has failed, so the next round asks another.
            await _survey.UpdateAsync(TimeSpan.Zero).ConfigureAwait(false);
        }
    }

    /// <summary>In KRaft mode the metadata names an arbitrary broker. That name counts only in ZooKeeper mode, which has no quorum.</summary>
    private async Task<ClusterSample> WithControllerAsync(ClusterSample sample, CancellationToken cancellation)
    {
        try
        {
            var quorum = await calls.ForController.DescribeMetadataQuorumAsync(QuorumTimeout, cancellation).ConfigureAwait(false);
            return sample with { Controller = quorum.LeaderId };
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            return sample with { Controller = _survey.Controller };
        }
        catch (KafkaException e) when (!cancellation.IsCancellationRequested)
        {
            string note = e is KafkaTimeoutException
                ? "No controller responds. If a majority of the controllers is down, the leaders and replicas shown are from before."
                : $"The controller is not known: {e.Message}";
            return sample with { Notes = [note, .. sample.Notes] };
        }
    }
}

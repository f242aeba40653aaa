using Barnabas.Broker.Configuration;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Loggers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>
/// Carries out AlterConfigs and IncrementalAlterConfigs: checks each alteration, sets log levels on this node, and
/// sends the rest to the controller. Thread-safe.
/// </summary>
internal sealed class ConfigAlterer(
    AlterationCheck check, Func<BrokerConfiguration> configuration, LoggerConfigs loggers, TimeProvider time)
{
    /// <summary>Sends the resources with these indexes to the controller, and returns their errors in the same order.</summary>
    public delegate Task<List<ApiError>> Forward(List<int> indexes);

    /// <summary>Returns the outcome of each alteration.</summary>
    public async Task<ApiError[]> AlterAsync(
        RequestContext context, List<ConfigAlteration> alterations, bool validateOnly, Forward forward)
    {
        ApiError[] errors = check.Check(context, alterations);
        List<int> stored = [];
        foreach (var (index, alteration) in alterations.Index().Where(each => !errors[each.Index].IsFailure))
        {
            if (alteration.Resource.Type != ConfigResourceType.BrokerLogger)
            {
                stored.Add(index);
            }
            else if (!validateOnly)
            {
                // Log levels last until the broker stops, so the controller does not store them.
                context.Changes?.OnChangingLogLevels(context);
                loggers.Apply(alteration.Changes);
            }
        }

        if (stored.Count > 0)
        {
            var answer = await ControllerAnswer<List<ApiError>>
                .AskAsync(() => forward(stored), configuration().RequestTimeoutMs, time)
                .ConfigureAwait(false);
            foreach (var (position, index) in stored.Index())
            {
                errors[index] = answer.Response?[position] ?? new ApiError(answer.Error);
            }
        }

        return errors;
    }
}

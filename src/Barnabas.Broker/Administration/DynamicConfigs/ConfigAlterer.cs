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
    /// <summary>Sends resources to the controller, and returns their errors in the same order.</summary>
    public delegate Task<List<ApiError>> Forward<T>(List<T> resources);

    /// <summary>Returns each resource of a request with its outcome.</summary>
    public async Task<List<(T Resource, ApiError Error)>> AlterAsync<T>(
        RequestContext context, List<T> resources, Converter<T, ConfigAlteration> alterationOf, bool validateOnly, Forward<T> forward)
    {
        var alterations = resources.ConvertAll(alterationOf);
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
                context.Change?.Observer.OnChangingLogLevels(context);
                loggers.Apply(alteration.Changes);
            }
        }

        if (stored.Count > 0)
        {
            var answer = await ControllerAnswer<List<ApiError>>
                .AskAsync(() => forward(stored.ConvertAll(index => resources[index])), configuration().RequestTimeoutMs, time)
                .ConfigureAwait(false);
            foreach (var (position, index) in stored.Index())
            {
                errors[index] = answer.Response?[position] ?? new ApiError(answer.Error);
            }
        }

        return [.. resources.Zip(errors)];
    }
}

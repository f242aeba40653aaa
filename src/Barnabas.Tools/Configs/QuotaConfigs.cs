using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Operations.Access;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Configs;

/// <summary>Handles the quotas of users, client ids and addresses, and the SCRAM credentials of users. Owned by one run.</summary>
internal sealed class QuotaConfigs(Invocation run, IAdminClient admin, ConfigEntity[] entities)
{
    private static readonly string[] ClientQuotas = ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"];
    private static readonly string[] AddressQuotas = ["connection_creation_rate"];

    /// <summary>Only a single, named user can have credentials.</summary>
    private bool MayHaveCredentials => entities is [{ Type: EntityType.Users, IsDefault: false }];

    public async Task ShowAsync()
    {
        var quotas = await admin.DescribeClientQuotasAsync(Filter(), null, run.Cancellation).ConfigureAwait(false);
        var credentials = MayHaveCredentials ? await CredentialsAsync().ConfigureAwait(false) : [];
        var listing = new Listing("Quotas and credentials", "User", "Client Id", "Ip", "Config", "Value");
        var ordered = quotas.OrderBy(static pair => Describe(pair.Key), StringComparer.Ordinal).ToArray();
        foreach (var (entity, values) in ordered)
        {
            foreach (var (key, value) in values.OrderBy(static pair => pair.Key, StringComparer.Ordinal))
            {
                listing.Add(Shown(entity.User), Shown(entity.ClientId), Shown(entity.Ip), key, value);
            }
        }

        foreach (var (user, credential) in credentials.SelectMany(static pair => pair.Value, static (pair, credential) => (pair.Key, credential)))
        {
            listing.Add(user, null, null, ScramConfigs.NameOf(credential.Mechanism), $"iterations={credential.Iterations}");
        }

        run.Results.Show(listing, writer =>
        {
            foreach (var (entity, values) in ordered)
            {
                string entries = string.Join(", ", values.OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(static pair => $"{pair.Key}={JavaNumber.Of(pair.Value)}"));
                writer.WriteLine($"Quota configs for {Describe(entity)} are {entries}");
            }

            foreach (var (user, values) in credentials)
            {
                string entries = string.Join(", ", values.Select(static credential => $"{ScramConfigs.NameOf(credential.Mechanism)}=iterations={credential.Iterations}"));
                writer.WriteLine($"SCRAM credential configs for user-principal '{user}' are {entries}");
            }
        });
    }

    public async Task AlterAsync(ConfigChange change)
    {
        string[] keys = [.. change.Added.Keys, .. change.Deleted];
        string[] known = entities[0].Type == EntityType.Ips ? AddressQuotas : ClientQuotas;
        string[] mechanisms = [.. keys.Where(ScramConfigs.IsMechanism)];
        string[] unknown = [.. keys.Except(known).Except(MayHaveCredentials ? mechanisms : [])];
        if (unknown.Length > 0)
        {
            string also = MayHaveCredentials ? $", {string.Join(", ", ScramConfigs.Mechanisms)}" : "";
            throw new UsageException($"{string.Join(", ", unknown)} cannot be set here; use one of {string.Join(", ", known)}{also}.");
        }

        if (mechanisms.Length == 0)
        {
            await AlterQuotasAsync(change).ConfigureAwait(false);
            return;
        }

        if (mechanisms.Length < keys.Length)
        {
            throw new UsageException("Quotas and SCRAM credentials cannot be altered together: use two commands.");
        }

        // A controller accepts only one credential change per user in a request.
        foreach (var alteration in ScramConfigs.Alterations(entities[0].Name!, change))
        {
            _ = (await admin.AlterUserScramCredentialsAsync([alteration], null, run.Cancellation).ConfigureAwait(false)).EnsureSuccess();
        }
    }

    private async Task AlterQuotasAsync(ConfigChange change)
    {
        Dictionary<string, double?> values = change.Added.ToDictionary(static pair => pair.Key, static pair => (double?)NumberOf(pair.Key, pair.Value));
        var entity = new QuotaEntity(NameOf(EntityType.Users), NameOf(EntityType.Clients), NameOf(EntityType.Ips));
        if (change.Deleted.Count > 0)
        {
            var present = await admin.DescribeClientQuotasAsync(Filter(), null, run.Cancellation).ConfigureAwait(false);
            change.RequireDeletable(present.GetValueOrDefault(entity)?.Keys ?? []);
        }

        foreach (string key in change.Deleted)
        {
            values[key] = null;
        }

        await new AccessChanges(admin, run.Cancellation)
            .AlterQuotasAsync(entity, values, "--entity-default", mistake => run.Context.Error.WriteLine($"WARN {mistake}"))
            .ConfigureAwait(false);
    }

    private async Task<(string Key, ImmutableArray<ScramCredential> Value)[]> CredentialsAsync()
    {
        string[]? users = entities[0].Name is { } user ? [user] : null;
        try
        {
            var outcomes = await admin.DescribeUserScramCredentialsAsync(users, null, run.Cancellation).ConfigureAwait(false);
            // A user without credentials is not an error here, because the command asked for quotas.
            return
            [
                .. outcomes.Where(static pair => pair.Value.Error?.Code != Protocol.Errors.ErrorCode.ResourceNotFound)
                    .Select(static pair => (pair.Key, pair.Value.Value)).OrderBy(static pair => pair.Key, StringComparer.Ordinal),
            ];
        }
        catch (KafkaException e) when (e.Code == Protocol.Errors.ErrorCode.UnsupportedVersion)
        {
            run.Context.Error.WriteLine("WARN The brokers cannot describe SCRAM credentials.");
            return [];
        }
    }

    private QuotaFilter Filter() => new()
    {
        User = NameOf(EntityType.Users),
        ClientId = NameOf(EntityType.Clients),
        Ip = NameOf(EntityType.Ips),
        AnyUser = IsAny(EntityType.Users),
        AnyClientId = IsAny(EntityType.Clients),
        AnyIp = IsAny(EntityType.Ips),
        IsStrict = true,
    };

    private bool IsAny(string type) => entities.Any(entity => entity.Type == type && entity.Name is null);

    private QuotaName? NameOf(string type) => entities.FirstOrDefault(entity => entity.Type == type) is { Name: { } name } ? new QuotaName(name.Length == 0 ? null : name) : (QuotaName?)null;

    private static string Describe(QuotaEntity entity)
    {
        return string.Join(", ", new[] { Part("user-principal", entity.User), Part("client-id", entity.ClientId), Part("ip", entity.Ip) }.OfType<string>());

        static string? Part(string type, QuotaName? name) => name is not { } given ? null : given.Name is { } text ? $"{type} '{text}'" : $"the default {type}";
    }

    private static string? Shown(QuotaName? name) => name is { } given ? given.Name ?? "(default)" : null;

    private static double NumberOf(string key, string text) => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double value)
        ? value
        : throw new UsageException($"Cannot parse quota configuration value for {key}: {text}");
}

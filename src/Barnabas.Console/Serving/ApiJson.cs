using System.Collections;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Status;
using Barnabas.Operations.Offsets;
using Barnabas.Operations.Plans;
using Barnabas.Operations.Settings;
using Barnabas.Operations.Surveys;
using Barnabas.Operations.Usage;
using Barnabas.Schemas.Languages;
using Barnabas.WebConsole.Access;
using Barnabas.WebConsole.Cluster;
using Barnabas.WebConsole.Groups;
using Barnabas.WebConsole.Records;
using Barnabas.WebConsole.Sessions;
using Barnabas.WebConsole.SignIn;
using Barnabas.WebConsole.Subjects;
using Barnabas.WebConsole.Surveys;
using Barnabas.WebConsole.Topics;

namespace Barnabas.WebConsole.Serving;

/// <summary>
/// The types in the API's JSON. A native executable cannot describe them by reflection, so no build does. The generated
/// code resets an init-only property that the JSON lacks, so a request's defaults belong in its constructor.
/// </summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, UseStringEnumConverter = true)]
[JsonSerializable(typeof(object))]
[JsonSerializable(typeof(decimal))]
[JsonSerializable(typeof(IEnumerable))]
[JsonSerializable(typeof(JsonElement))]
[JsonSerializable(typeof(Dictionary<string, string?>))]
[JsonSerializable(typeof(Fields))]
[JsonSerializable(typeof(AccessApi.Acl))]
[JsonSerializable(typeof(AccessApi.Quota))]
[JsonSerializable(typeof(AccessApi.User))]
[JsonSerializable(typeof(BalanceJobs.Status))]
[JsonSerializable(typeof(BrokerLoad))]
[JsonSerializable(typeof(BrokerRow))]
[JsonSerializable(typeof(ClusterUsage))]
[JsonSerializable(typeof(ConfigSource))]
[JsonSerializable(typeof(DeadLetterChoice))]
[JsonSerializable(typeof(GroupFacts))]
[JsonSerializable(typeof(GroupState))]
[JsonSerializable(typeof(GroupType))]
[JsonSerializable(typeof(Move[]))]
[JsonSerializable(typeof(OffsetReset.ResetRequest))]
[JsonSerializable(typeof(OffsetReset.Step[]))]
[JsonSerializable(typeof(PartitionFacts))]
[JsonSerializable(typeof(PartitionTiers))]
[JsonSerializable(typeof(Plan))]
[JsonSerializable(typeof(ProduceApi.NewRecord))]
[JsonSerializable(typeof(ProviderSignIn.Beginning))]
[JsonSerializable(typeof(RecordPage))]
[JsonSerializable(typeof(RecordQuery))]
[JsonSerializable(typeof(RedriveApi.Confirmation))]
[JsonSerializable(typeof(SessionStatus))]
[JsonSerializable(typeof(SessionTable.Credentials))]
[JsonSerializable(typeof(Stake))]
[JsonSerializable(typeof(SubjectApi.Change))]
[JsonSerializable(typeof(SubjectApi.Deletion))]
[JsonSerializable(typeof(SubjectApi.Draft))]
[JsonSerializable(typeof(SubjectApi.Referrer[]))]
[JsonSerializable(typeof(SubjectApi.Registered))]
[JsonSerializable(typeof(SubjectApi.Settings))]
[JsonSerializable(typeof(SubjectApi.StoredVersion[]))]
[JsonSerializable(typeof(SubjectApi.Verdict))]
[JsonSerializable(typeof(TopicApi.Creation))]
[JsonSerializable(typeof(TopicApi.Listing))]
[JsonSerializable(typeof(TopicPartition))]
[JsonSerializable(typeof(Trouble))]
[JsonSerializable(typeof(UserRegistry.Error))]
internal sealed partial class ApiJson : JsonSerializerContext
{
    /// <summary>For requests and responses. A misspelt field must not turn into a default, nor a number into a choice.</summary>
    public static JsonSerializerOptions Strict => field ??= new(Lenient)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        Converters =
        {
            new LongStringConverter(),
            new TopicJson(),
            ByName<AclOperation>(),
            ByName<AclPatternType>(),
            ByName<AclPermission>(),
            ByName<AclResourceType>(),
            ByName<RecordQuery.Origin>(),
            ByName<SchemaType>(),
            ByName<ScramMechanism>(),
            ByName<SeekTarget.Kind>(),
        },
    };

    /// <summary>For a schema registry, whose responses have more fields than the console needs.</summary>
    public static JsonSerializerOptions Lenient => field ??= new(JsonSerializerDefaults.Web) { TypeInfoResolver = Default };

    public static JsonTypeInfo<T> Of<T>(JsonSerializerOptions options) => (JsonTypeInfo<T>)options.GetTypeInfo(typeof(T));

    private static JsonStringEnumConverter<T> ByName<T>()
        where T : struct, Enum => new(allowIntegerValues: false);
}

using System.Globalization;
using System.Text.Json.Serialization;
using Barnabas.Client.Administration.Security;
using Barnabas.Operations.Declaring;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Declaring;

/// <summary>The client quotas of a user, a client id, both, or an address.</summary>
internal sealed record DeclaredQuota(
    [property: JsonConverter(typeof(SettingTexts))] Dictionary<string, string> Config, string? User = null, string? ClientId = null, string? Ip = null)
{
    /// <exception cref="ToolException">The text is no limit.</exception>
    public static string LimitOf(string key, string text)
    {
        bool isSize = key.EndsWith("_byte_rate", StringComparison.Ordinal);
        double? limit = double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) ? number : null;
        limit ??= isSize ? Units.Bytes(text.EndsWith("/s", StringComparison.Ordinal) ? text[..^2] : text) : null;
        return limit is { } known && double.IsFinite(known)
            ? known.ToString(CultureInfo.InvariantCulture)
            : throw new ToolException($"{key} is '{text}': write a number{(isSize ? ", or a size such as 10MB" : "")}.");
    }

    public string ToSubject() => QuotaPlan.SubjectOf(new QuotaEntity(NameOf(User), NameOf(ClientId), NameOf(Ip)).Parts());

    private static QuotaName? NameOf(string? name) => name is null ? default(QuotaName?) : new QuotaName(name == QuotaPlan.Default ? null : name);
}

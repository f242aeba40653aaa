using System.Globalization;
using Barnabas.Client.Administration.Security;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Tokens;

/// <summary>Shows delegation tokens with their secrets, which their users need to log in. Stateless.</summary>
internal static class TokenReport
{
    public static void Show(Invocation run, string[] heading, IReadOnlyList<DelegationToken> tokens)
    {
        var listing = new Listing("Delegation tokens", "Token Id", "Hmac", "Owner", "Requester", "Renewers", "Issue Date", "Expiry Date", "Max Date");
        foreach (var token in tokens)
        {
            listing.Add(
                token.TokenId, Convert.ToBase64String(token.Hmac.Span), token.Owner, token.Requester, token.Renewers,
                DateOf(run, token.IssueTimestamp), DateOf(run, token.ExpiryTimestamp), DateOf(run, token.MaxTimestamp));
        }

        if (run.Results.Form == OutputForm.Table)
        {
            // A table would wrap the secret, which people copy from their terminal.
            Write(run.Out);
        }
        else
        {
            run.Results.Show(listing, Write);
        }

        void Write(TextWriter writer)
        {
            writer.Write(heading[0]);
            Array.ForEach(heading[1..], writer.WriteOnNewLine);
            foreach (object?[] row in listing.Rows.Prepend(["TOKENID", "HMAC", "OWNER", "REQUESTER", "RENEWERS", "ISSUEDATE", "EXPIRYDATE", "MAXDATE"]))
            {
                object? renewers = row[4] is IEnumerable<string> principals ? ListOf(principals) : row[4];
                writer.WriteLines("", $"{row[0],-15} {row[1],-30} {row[2],-15} {row[3],-15} {renewers,-25} {row[5],-15} {row[6],-15} {row[7],-15}");
            }
        }
    }

    public static void ShowExpiry(Invocation run, string operation, long timestamp)
    {
        string date = DateOf(run, timestamp);
        run.Results.Show(new Listing("Token", "Expiry Date").Add(date), writer => writer.WriteLine($"Completed {operation} operation. New expiry date : {date}"));
    }

    public static string ListOf(IEnumerable<string> principals) => $"[{string.Join(", ", principals)}]";

    private static string DateOf(Invocation run, long timestamp)
    {
        var time = DateTimeOffset.FromUnixTimeMilliseconds(Math.Clamp(timestamp, 0, DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()));
        return TimeZoneInfo.ConvertTime(time, run.Context.Time.LocalTimeZone).ToString("yyyy-MM-dd'T'HH:mm", CultureInfo.InvariantCulture);
    }
}

using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Crypto;

/// <summary>Removes the values of secrets from a text that another program has written.</summary>
internal sealed partial class SecretRedactor(IEnumerable<string> values)
{
    private const string Mask = "***";

    // Hiding shorter values, such as 1 or on, would garble a text, and give them away by their places.
    private const int MinLength = 4;

    // No text that is stored is longer.
    private const int MaxLength = 4096;

    private readonly List<string> _forms = GetForms(values, part => part.Length >= MinLength);

    /// <summary>Returns the texts by which a program may quote the values or their parts, longest first.</summary>
    public static List<string> GetForms(IEnumerable<string> values, Func<string, bool> isSecret) =>
        [
            .. values
                .SelectMany(Split)
                .Distinct()
                .Where(part => part.Length <= MaxLength && isSecret(part))
                .SelectMany(Encode)
                .Distinct()
                .OrderByDescending(form => form.Length),
        ];

    /// <summary>Creates one for the secrets that the containers get.</summary>
    /// <returns>Null if their values cannot be read, for example while the secrets are locked.</returns>
    public static SecretRedactor? TryCreate(Snapshot state, DataKeyCipher cipher, IEnumerable<ContainerSpec> containers)
    {
        try
        {
            return new(
                from grant in containers
                    .SelectMany(container => container.Secrets)
                    .DistinctBy(grant => (grant.Source, grant.Version))
                let stored = state.FindSecret(SecretKind.Secret, grant.Source, grant.Version)
                where stored is not null
                select Encoding.UTF8.GetString(cipher.Open(stored.Sealed))
            );
        }
        catch (Exception ex) when (ex is SecretsLockedException or CryptographicException)
        {
            return null;
        }
    }

    [return: NotNullIfNotNull(nameof(text))]
    public string? Redact(string? text) =>
        text is null
            ? null
            : _forms.Aggregate(text, (rest, form) => rest.Replace(form, Mask, StringComparison.Ordinal));

    // A program quotes one line of a file, one of its settings, or the password of a URL.
    private static IEnumerable<string> Split(string value) =>
        [
            value.Trim(),
            .. value.Split('\n', StringSplitOptions.TrimEntries),
            .. SettingRegex().Matches(value).Select(match => match.Groups["value"].Value),
        ];

    private static string[] Encode(string value) =>
        [
            value,
            Uri.EscapeDataString(value),
            value.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal),
            Convert.ToBase64String(Encoding.UTF8.GetBytes(value)),
        ];

    [GeneratedRegex("""://[^:/@\s]*:(?<value>[^@/\s]+)@|[:=] *["']?(?!\w+://)(?<value>[^\s"',;&]{6,})""")]
    private static partial Regex SettingRegex();
}

using System.Security.Cryptography;
using System.Text;

namespace Gantry.Model.Services;

/// <summary>A setting that needs the role operator, or an allow rule of the user or of one of their groups.</summary>
/// <param name="Description">
/// User-facing text, such as <c>pid: host</c>. Stored in <see cref="Stacks.Stack.GrantedAccess"/>, so it must stay the
/// same in later versions.
/// </param>
/// <param name="Rule">
/// <c>FIELD=VALUE</c>, such as <c>pid=host</c>. Rules have no wildcards: a user who may mount everything below a folder
/// can put a link to <c>/</c> there.
/// </param>
public sealed record Privilege(string Description, string Rule)
{
    private const int MaxValueLength = 200;
    private const int MaxShownLength = 120;

    /// <summary>Another rule that allows it. It is never shown, because it may contain a password.</summary>
    public string? HiddenRule { get; init; }

    public static Privilege Create(PrivilegeField field, string value) => Create($"{field}: {value}", field, value);

    /// <param name="value">A long one, such as a whole security profile, is named by its hash.</param>
    public static Privilege Create(string description, PrivilegeField field, string value) =>
        new(
            description,
            $"{field}={(value.Length <= MaxValueLength ? value : $"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)))}")}"
        );

    /// <summary>The descriptions in one line, for display.</summary>
    public static string Format(IEnumerable<Privilege> privileges) =>
        string.Join(
            "; ",
            privileges
                .Select(p =>
                    p.Description.Length <= MaxShownLength ? p.Description : p.Description[..MaxShownLength] + "…"
                )
                .Distinct()
        );

    /// <returns>Why a rule could never allow anything, for display; null if it can.</returns>
    public static string? ValidateRule(string rule) =>
        rule.Split('=', 2) switch
        {
            not [_, { Length: > 0 and <= MaxValueLength }] =>
                $"'{rule}' is not a rule: write FIELD=VALUE as a refused deploy shows it, for example cap_add=NET_ADMIN.",
            [var field, _] when !PrivilegeField.Names.Contains(field) =>
                $"The rule '{rule}' has an unknown field. Use one of: {string.Join(", ", PrivilegeField.Names)}.",
            ["volumes", var path] when !IsHostPath(path) =>
                $"The rule '{rule}' needs one absolute path without wildcards, and :ro or :rw, for example volumes=/srv/shop:ro.",
            ["cap_add", var name] when name.Any(char.IsLower) || name.StartsWith("CAP_", StringComparison.Ordinal) =>
                $"The rule '{rule}' needs the capability in capitals and without CAP_, for example cap_add=NET_ADMIN.",
            _ => null,
        };

    /// <summary>A rule that allows writing to a path also allows mounting it read-only.</summary>
    public bool IsAllowedBy(IReadOnlyList<string> rules) =>
        rules.Any(rule => rule == Rule || rule == HiddenRule)
        || (
            Rule.StartsWith("volumes=", StringComparison.Ordinal)
            && Rule.EndsWith(":ro", StringComparison.Ordinal)
            && rules.Contains($"{Rule[..^2]}rw")
        );

    private static bool IsHostPath(string value) =>
        value.StartsWith("sha256:", StringComparison.Ordinal)
        || (
            value is ['/', .., ':', 'r', 'o' or 'w']
            && !value.Contains('*', StringComparison.Ordinal)
            && value is not [_, .., '/', ':', _, _]
        );
}

using System.Text.RegularExpressions;
using Gantry.Model.Ingress;

namespace Gantry.Compose.Mapping.Traefik;

/// <summary>Reads the middlewares that change the path or redirect. A route has one rule for each.</summary>
internal static class TraefikRewriteReader
{
    /// <returns>Null for another type, an invalid pattern, or a second rule.</returns>
    public static IngressRoute? Read(TraefikRouter router, string type, TraefikLabels options)
    {
        var route = router.Route;
        if (type is "redirectregex")
            return route.RedirectRegex is null && ReadRegex(options) is { } redirect
                ? route with
                {
                    RedirectRegex = redirect,
                    IsPermanent = options["permanent"].ReadFlag() ?? false,
                }
                : null;
        if (route.Replace is not null)
            return null;
        if (type is "stripprefix" && !route.StripsPrefix && NamesOwnPaths(router, options))
            return route with { StripsPrefix = true };
        return ReadPathRule(type, options) is { } rule ? route with { Replace = rule } : null;
    }

    private static bool NamesOwnPaths(TraefikRouter router, TraefikLabels options) =>
        options["prefixes"]
            .ReadList()
            .Select(IngressRoute.ToPrefix)
            .ToHashSet()
            .SetEquals(router.Rules.Select(rule => IngressRoute.ToPrefix(rule.Path ?? "")));

    private static PathRewriteRule? ReadPathRule(string type, TraefikLabels options) =>
        type switch
        {
            "addprefix" => Create("^", ReadLiteral(options["prefix"])),
            "replacepath" => Create("^.+", ReadLiteral(options["path"])),
            "replacepathregex" => ReadRegex(options),
            "stripprefix" => Create(
                $"^(?:{string.Join('|', options["prefixes"].ReadList().Select(Regex.Escape))})",
                ""
            ),
            "stripprefixregex" => Create($"^(?:{string.Join('|', options["regex"].ReadList())})", ""),
            _ => null,
        };

    private static string? ReadLiteral(TraefikLabels option) =>
        option.ReadText()?.Replace("$", "$$", StringComparison.Ordinal);

    // Go writes a named group as (?P<name>…).
    private static PathRewriteRule? ReadRegex(TraefikLabels options) =>
        Create(
            options["regex"].ReadText()?.Replace("(?P<", "(?<", StringComparison.Ordinal),
            options["replacement"].ReadText()
        );

    private static PathRewriteRule? Create(string? pattern, string? replacement) =>
        pattern is { Length: > 0 } && replacement is not null && IngressRouteMapper.FindPatternError(pattern) is null
            ? new(pattern, replacement)
            : null;
}

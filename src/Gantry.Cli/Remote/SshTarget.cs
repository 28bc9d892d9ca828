using System.Globalization;
using Gantry.Cli.Output;
using Gantry.Model.Networks;

namespace Gantry.Cli.Remote;

/// <summary>
/// Destination of an ssh connection, <c>[user@]host[:port]</c>; the host may be an alias from the user's ssh
/// configuration.
/// </summary>
/// <param name="Host">The host, without the brackets of an IPv6 address.</param>
internal sealed record SshTarget(string? User, string Host, int? Port)
{
    /// <exception cref="CliException">The text is not a valid target.</exception>
    public static SshTarget Parse(string text)
    {
        var index = text.LastIndexOf('@');
        var (user, rest) = index < 0 ? (null, text) : (text[..index], text[(index + 1)..]);
        var (host, port) = rest switch
        {
            ['[', ..] when rest.IndexOf(']', StringComparison.Ordinal) is > 1 and var end => (
                rest[1..end],
                rest[(end + 1)..]
            ),
            _ when rest.Count(c => c == ':') == 1 => (
                rest[..rest.IndexOf(':', StringComparison.Ordinal)],
                rest[rest.IndexOf(':', StringComparison.Ordinal)..]
            ),
            _ => (rest, ""),
        };
        var isPort =
            port is [':', .. var digits]
            && int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number is > 0 and < 65536;

        // ssh would treat a text that starts with a dash as an option.
        var isClean =
            host.Length > 0
            && host[0] != '-'
            && user is not ("" or ['-', ..])
            && !text.Any(c => char.IsWhiteSpace(c) || char.IsControl(c));
        return isClean && (port.Length == 0 || isPort)
            ? new SshTarget(user, host, isPort ? int.Parse(port[1..], CultureInfo.InvariantCulture) : null)
            : throw CliException.CreateUsageError(
                $"'{text}' is not a valid SSH address.",
                "Use an address such as root@192.0.2.7, admin@host.example:2222 or root@[2001:db8::7]:22."
            );
    }

    /// <summary>The destination in ssh's form, without the port, which needs <c>-p</c>.</summary>
    public string Login => User is null ? Host : $"{User}@{Host}";

    public override string ToString() =>
        Port is null
            ? Login
            : $"{(User is null ? "" : $"{User}@")}{NetworkSubnetCalculator.JoinHostPort(Host, Port.Value)}";
}

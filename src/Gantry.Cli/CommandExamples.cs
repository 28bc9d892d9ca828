using System.CommandLine;
using Gantry.Cli.Commands;

namespace Gantry.Cli;

/// <summary>The examples in the help, the manual page and the command reference.</summary>
internal static class CommandExamples
{
    /// <summary>The arguments of each example, by the full name of its command.</summary>
    private static readonly Dictionary<string, string[]> Arguments = new()
    {
        ["gantry up"] = ["", "web", "--context production --yes"],
        ["gantry env set"] = ["SMTP_HOST=mail.example.com WORKERS=4", "DB_PASSWORD"],
        ["gantry env import"] = [".env.production"],
        ["gantry deploy"] =
        [
            "",
            "-f compose.yaml -f production.yaml shop",
            "--yes --timeout 10m shop",
            "--git https://git.example.com/team/shop.git shop",
        ],
        ["gantry backup restore"] =
        [
            "shop_data",
            "--at 2h --as before-import shop_data",
            "--path uploads/logo.png shop_media",
        ],
        ["gantry cluster backup"] = ["cluster.backup", "s3://backups/cluster.backup"],
        ["gantry cluster init"] = ["root@192.0.2.1 root@192.0.2.2 root@192.0.2.3"],
        ["gantry plan"] = ["-f compose.yaml shop"],
        ["gantry validate"] = ["-f compose.yaml"],
        ["gantry ps"] = ["", "--watch"],
        ["gantry logs"] = ["--follow", "--since 10m --tail 100 web", "shop_web"],
        ["gantry exec"] = ["web sh", "db psql -U postgres", "shop_web.2 sh"],
        ["gantry port-forward"] = ["db 15432:5432"],
        ["gantry cp"] = ["web:/etc/nginx/nginx.conf .", "dump.sql db:/tmp"],
        ["gantry run"] = ["--rm web ./manage.py migrate"],
        ["gantry explain"] = ["web"],
        ["gantry stack rollback"] = ["shop"],
        ["gantry service scale"] = ["shop_web=3 shop_worker=2"],
        ["gantry service update"] = ["--image nginx:1.27 shop_web"],
        ["gantry volume backup"] = ["shop_data data.tar", "--pause shop_data s3://backups/data.tar"],
        ["gantry volume move"] = ["shop_data --to node2"],
        ["gantry node add"] = ["root@192.0.2.2"],
        ["gantry node drain"] = ["--dry-run node2", "--move-volumes node2"],
    };

    /// <returns>Complete command lines; none for most commands.</returns>
    public static IReadOnlyList<string> Find(Command command) =>
        [
            .. Arguments
                .GetValueOrDefault(command.GetFullName(), [])
                .Select(arguments => $"{command.GetFullName()} {arguments}".TrimEnd()),
        ];
}

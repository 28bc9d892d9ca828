using System.Security.Cryptography;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Backups;
using Xunit.Sdk;

namespace Gantry.SimulatedTests.Faults;

/// <summary>Lets the data of a stack and other files compete with backups for a small disk, and checks four rules after each step.</summary>
/// <remarks>
/// <list type="number">
/// <item>Reserve: a backup of volumes never takes the disk below the reserve.</item>
/// <item>Silence: after each night, the current data has a backup, or a condition says that it has none.</item>
/// <item>Last copy: once there is a backup, one can always be read.</item>
/// <item>Refusal: deploys, rollbacks and the cluster's backup work within the reserve, and a backup that fits is made.</item>
/// </list>
/// </remarks>
internal sealed class DiskBudgetRun(Shop shop, DriveInfo disk)
{
    private const int StepsPerRun = 12;

    /// <summary>What the store, the cluster's backups and restic's small files may add in a step.</summary>
    private const long Slack = 1 << 20;

    private long _unsavedBytes;
    private int _version;
    private bool _hasBackup;

    private long Reserve => DiskBudget.Background.GetReserve(disk.TotalSize);

    public static List<DiskStep> Generate(int seed) =>
        [.. new Random(seed).GetItems([.. Enum.GetValues<DiskStep>(), DiskStep.Night, DiskStep.Grow], StepsPerRun)];

    /// <returns>The first rule that was broken, as <c>RULE: DETAILS</c>; null if none was.</returns>
    public static async Task<string?> FindViolationAsync(List<DiskStep> steps)
    {
        try
        {
            await using var shop = await Shop.StartAsync("{}", nodes: 1);
            var run = new DiskBudgetRun(shop, new DriveInfo((await shop.Home.MoveToSmallDiskAsync()).Folder));
            foreach (var step in steps)
            {
                if (await run.RunAsync(step) is { } violation)
                    return $"{violation} after {step}";
            }

            return null;
        }
        catch (XunitException ex)
        {
            return $"Refusal: {ex.Message}";
        }
    }

    private async Task<string?> RunAsync(DiskStep step)
    {
        var filler = Path.Combine(disk.Name, "filler");
        if (step == DiskStep.Grow)
        {
            const int Bytes = 14 << 20;
            await File.WriteAllBytesAsync(
                shop.Home.GetVolumePath("shop_data", $"{++_version}"),
                RandomNumberGenerator.GetBytes(Bytes)
            );
            _unsavedBytes += Bytes;
        }
        else if (step == DiskStep.Crowd)
        {
            await File.AppendAllBytesAsync(filler, new byte[Math.Max(0, disk.AvailableFreeSpace - (Reserve * 9 / 10))]);
        }
        else if (step == DiskStep.Free)
        {
            File.Delete(filler);
        }
        else if (step == DiskStep.Deploy)
        {
            await shop.DeployAsync("{}", $"hostname: v{++_version},");
            await shop.RunAsync("stack rollback shop --yes");
            await shop.RunAsync("backup run");
        }
        else
        {
            return await BackUpAsync(isScheduled: step == DiskStep.Night);
        }

        return null;
    }

    private async Task<string?> BackUpAsync(bool isScheduled)
    {
        var (before, order) = (disk.AvailableFreeSpace, $"order {++_version}");
        shop.Write(order);
        await (
            isScheduled
                ? DefaultBackupTests.PassNightAsync(shop.Cluster)
                : shop.Cluster.TryRunAsync("backup run shop_db --no-pin")
        );
        if (disk.AvailableFreeSpace < Math.Min(before, Reserve) - Slack)
            return $"Reserve: {disk.AvailableFreeSpace} bytes are left of {before}";

        var saved = await shop.Cluster.TryRunAsync("backup cat shop_data order");
        if (_hasBackup && saved.ExitCode != 0)
            return $"Last copy: {saved.Error}";
        _hasBackup = saved.ExitCode == 0;
        if (saved.Out == order)
        {
            _unsavedBytes = 0;
            return null;
        }

        if (before - _unsavedBytes > Reserve + (2 * Slack))
            return $"Refusal: {_unsavedBytes} bytes were not saved, although {before} were free";
        var conditions = (await shop.Cluster.GetAsync<StatusReport>("status shop")).Conditions;
        return conditions.Any(condition => condition is { Type: "backup_failed", Subject: "shop_db" })
            ? null
            : "Silence: the backup was not made";
    }
}

/// <summary>A step of a <see cref="DiskBudgetRun"/>.</summary>
internal enum DiskStep
{
    Night,
    BackUp,
    Grow,

    /// <summary>Another program fills the disk into the reserve.</summary>
    Crowd,
    Free,
    Deploy,
}

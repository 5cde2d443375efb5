# Enrolls this Windows machine: installs halod, its configuration and its keys.
#
# usage, as an administrator: enroll.ps1 -Token TOKEN

param([string]$Token)

# PowerShell parses up to the closing brace first, so a download that is cut off runs nothing.
& {
  $ErrorActionPreference = 'Stop'
  $ProgressPreference = 'SilentlyContinue'

  $server = @SERVER@
  $halodUrl = @HALOD_URL@
  $checksums = @CHECKSUMS@

  # Gives a folder to SYSTEM and the administrators, and to others only what $More grants. SIDs work
  # in every language of Windows.
  function New-PrivateFolder([string]$Path, [string[]]$More = @()) {
    $null = [IO.Directory]::CreateDirectory($Path)
    $system, $admins = '*S-1-5-18', '*S-1-5-32-544'
    $grants = @("${system}:(OI)(CI)F", "${admins}:(OI)(CI)F") + $More
    $null = icacls $Path '/inheritance:r' '/grant:r' @grants
    if ($LASTEXITCODE -eq 0) { $null = icacls $Path '/setowner' $admins }
    if ($LASTEXITCODE -ne 0) { throw "$Path could not be protected. Run this as an administrator." }
  }

  function Save-Download([string]$Url, [string]$Name, [hashtable]$Options = @{}) {
    Invoke-WebRequest -UseBasicParsing -Uri $Url -OutFile (Join-Path $scratch $Name) @Options
  }

  # Replaces a .zip, which begins with the letters PK, by the halod.exe in it.
  function Expand-Halod([string]$Path) {
    if ("$([IO.File]::ReadAllBytes($Path)[0, 1])" -ne '80 75') { return }
    $archive, $folder = (Join-Path $scratch 'archive.zip'), (Join-Path $scratch 'archive')
    Move-Item $Path $archive
    Expand-Archive $archive $folder
    $found = Get-ChildItem $folder -Recurse -File -Filter 'halod.exe' | Select-Object -First 1
    if (-not $found) { throw 'The download is an archive without a file named halod.exe.' }
    Move-Item $found.FullName $Path
  }

  # Windows cannot overwrite a running program, but it can rename it.
  function Install-File([string]$Name, [string]$Folder) {
    $target = Join-Path $Folder $Name
    $old = "$target.$([IO.Path]::GetRandomFileName()).old"
    if (Test-Path $target) { Move-Item $target $old }
    Copy-Item (Join-Path $scratch $Name) $target
    Remove-Item "$target.*.old" -ErrorAction SilentlyContinue
  }

  if ($Token -notmatch '^[A-Za-z0-9_-]+$') {
    throw 'The token is missing or malformed (usage: enroll.ps1 -Token TOKEN).'
  }
  # An emulated or 32-bit PowerShell has another value in its own environment.
  $arch = "$([Environment]::GetEnvironmentVariable('PROCESSOR_ARCHITECTURE', 'Machine'))".ToLower()
  $builds = ConvertFrom-StringData $checksums.Replace(' ', "`n")
  # Windows on Arm can emulate amd64, and the trial run below shows whether it does.
  if ($arch -eq 'arm64' -and -not $builds['windows-arm64']) { $arch = 'amd64' }
  $expected = $builds["windows-$arch"]
  if (-not $expected) { throw "The server has no halod checksum for windows-$arch." }

  # halod and halod.yaml name this folder, wherever Windows keeps its other programs.
  $programs = 'C:\Program Files\Halos'
  # On the system's drive the parent is Windows' own, and administrators may not change its rights.
  if ($env:SystemDrive -ne 'C:') {
    # Every user could change a folder that is made below C:\ with its inherited rights.
    'C:\Program Files', $programs |
      ForEach-Object { New-PrivateFolder $_ '*S-1-5-32-545:(OI)(CI)RX' }
  }
  $settings = Join-Path $programs 'etc'
  $state = Join-Path $programs 'var'
  # Other users cannot read the credential here, or swap halod after its check.
  $scratch = Join-Path $state ([IO.Path]::GetRandomFileName())
  $settings, $state, $scratch | ForEach-Object { New-PrivateFolder $_ }
  try {
    # The token works only once, so the steps that are likely to fail come before its use.
    $url = $halodUrl.Replace('{os}', 'windows').Replace('{arch}', $arch)
    # Where the other systems get a .tar.gz, Halos publishes a .zip for Windows.
    Save-Download ($url -replace '\.tar\.gz(?=$|\?)', '.zip') 'halod.exe'
    $download = Join-Path $scratch 'halod.exe'
    $actual = (Get-FileHash -Algorithm SHA256 $download).Hash
    if ($actual -ne $expected) {
      throw "checksum mismatch: halod has the SHA-256 $actual, but the server expects $expected."
    }
    Expand-Halod $download
    $global:LASTEXITCODE = 1
    $runs = try { $null = & $download help; $LASTEXITCODE -eq 0 } catch { $false }
    if (-not $runs) {
      throw "The download for windows-$arch does not run here. The token is still unused."
    }
    Save-Download "$server/enroll/release.pub" 'release.pub' @{ MaximumRedirection = 0 }
    try {
      Save-Download "$server/enroll/killswitch.pub" 'killswitch.pub' @{ MaximumRedirection = 0 }
    } catch {
      # A server without a kill switch has no key for it.
      if ([int]$_.Exception.Response.StatusCode -ne 404) { throw }
    }
    Save-Download "$server/api/v1/enroll" 'halod.yaml' @{
      Method = 'Post'
      ContentType = 'application/json'
      Body = ConvertTo-Json @{ token = $Token; os = 'windows' }
      MaximumRedirection = 0
    }

    Install-File 'halod.exe' $programs
    Install-File 'release.pub' $settings
    if ((Get-Content (Join-Path $scratch 'halod.yaml')) -match '^killSwitch:') {
      Install-File 'killswitch.pub' $settings
    }
    Install-File 'halod.yaml' $settings
  } finally {
    Remove-Item $scratch -Recurse -Force
  }
  Write-Host "This machine is enrolled. Its configuration is in $settings."

  $halod = Join-Path $programs 'halod.exe'
  & $halod service install --start
  if ($LASTEXITCODE -eq 0) {
    Write-Host 'The halod service has started.'
  } else {
    Write-Warning "The halod service did not start. Try again: & '$halod' service install --start"
  }
}

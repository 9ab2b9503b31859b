<?php
// SPDX-License-Identifier: Apache-2.0
// The wiki's configuration, from the container's environment.
$wgSitename = getenv("MW_SITE_NAME");
$wgMetaNamespace = "Project";
$wgServer = getenv("MW_SERVER");
$wgScriptPath = "";
$wgSecretKey = getenv("MW_SECRET_KEY");
$wgDBserver = getenv("DB_SERVER");
$wgDBname = getenv("DB_NAME");
$wgDBuser = getenv("DB_USER");
$wgDBpassword = getenv("DB_PASS");
$wgEnableUploads = true;
$wgCacheDirectory = "/tmp/mediawiki"; // in the database, two first requests can deadlock while they fill it
$wgLocalisationCacheConf["store"] = "array";
wfLoadSkin("Vector");
